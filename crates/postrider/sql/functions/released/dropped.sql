-- Drops the functions that a release had and that nothing calls any more. This is no migration, so
-- that their callers are replaced in the same transaction.
--
-- The helpers of the previous release stay until that release is locked out. A call that began
-- before the upgrade has committed still runs the old function, and would fail without its helper.
-- Such a call may be part of an application's transaction.

-- From the first release, with schema 26.
drop function if exists {schema}.check_size(integer, integer);

-- Last in version 0.1.1.
drop function if exists
  {schema}.answer_call({schema}.job_step, timestamptz, timestamptz),
  {schema}.await_type(text, timestamptz),
  {schema}.awaited_event({schema}.job_step, boolean),
  {schema}.check_step(bigint, text, integer),
  {schema}.claim_unique_key(bytea, bigint, text[], interval, timestamptz, boolean),
  {schema}.judge_wait({schema}.job_step, timestamptz),
  {schema}.record_unchecked(text, text, text, text, jsonb, bytea, text, jsonb),
  {schema}.tenant_hold_event({schema}.event),
  {schema}.tenant_note_fanout(bigint, timestamptz, integer, bigint),
  {schema}.tenant_thaw(boolean),
  {schema}.unique_hash(integer, text, jsonb, text[], integer);

-- Last in version 0.2.0.
drop function if exists
  {schema}.claim_unique_job(integer, text, jsonb, bigint, text[], interval, timestamptz, boolean),
  {schema}.record_discard({schema}.job_history);

-- Last in version 0.3.0. Today's `watch_record` has one more parameter, with a default, so a call
-- with five arguments would otherwise be ambiguous.
drop function if exists {schema}.watch_record(text, text, jsonb, text, text);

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
      -- Last in version 0.3.0, which never called them.
      'tenant_export', 'tenant_list')
  loop
    execute format('drop function %s', unused);
  end loop;
end
$$;
