-- The ids of an engine's master keys, so that no secret is stored that the engines cannot decrypt.
-- Null for pull clients and earlier programs.
alter table {schema}.session add column master_key_ids text[];
