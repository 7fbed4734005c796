-- Draws the ids of a new endpoint and a new secret in advance, because the encryption of the
-- endpoint's headers and of the secret depends on them.
--
-- Always one row.
select nextval('{schema_in_literal}.endpoint_id_seq') as endpoint_id,
  nextval('{schema_in_literal}.endpoint_secret_id_seq') as secret_id
