-- The last migration applied, from this one on. `schema_version` stays behind and now means the
-- oldest version whose programs may start, since they reject a value above their own. A migration
-- that older programs cannot run on raises it.
alter table {schema}.function_set add column applied_version integer;
