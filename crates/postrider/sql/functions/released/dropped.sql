-- Drops the functions that a release had and that nothing calls any more. This is no migration, so
-- that their callers are replaced in the same transaction.

-- From the first release, with schema 26.
drop function if exists {schema}.check_size(integer, integer);

-- Last in version 0.1.1.
drop function if exists
  {schema}.claim_unique_key(bytea, bigint, text[], interval, timestamptz, boolean),
  {schema}.record_unchecked(text, text, text, text, jsonb, bytea, text, jsonb),
  {schema}.unique_hash(integer, text, jsonb, text[], integer);

-- Last in version 0.2.0.
drop function if exists {schema}.record_discard({schema}.job_history);

-- Last in version 0.3.0.
drop function if exists
  {schema}.cancel_enqueued(bigint, text),
  {schema}.check_expiry(jsonb, integer),
  {schema}.finished_step_names(bigint),
  {schema}.set_expiry(bigint, jsonb);

-- These names are gone altogether, so they are dropped with any parameters.
do $$
declare
  unused regprocedure;
begin
  for unused in
    select p.oid from pg_catalog.pg_proc p
    where p.pronamespace = {schema_literal}::regnamespace and p.proname in (
      -- Last in version 0.2.0.
      'batch_parts', 'key_hashes',
      -- Last in version 0.3.0.
      'batch_rows', 'choose_in_own_lane', 'choose_in_shared_lane', 'choose_whole_rows',
      'first_rows', 'fitting_rows', 'own_lane', 'running_rows', 'shared_lane_head')
  loop
    execute format('drop function %s', unused);
  end loop;
end
$$;
