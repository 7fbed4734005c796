-- Drops the functions that a release had and that nothing calls any more. This is no migration, so
-- that their callers are replaced in the same transaction.

-- From the first release, with schema 26.
drop function if exists {schema}.check_size(integer, integer);

-- Last in version 0.1.1.
drop function if exists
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

-- Last in version 0.3.0.
drop function if exists
  {schema}.adopt_record(integer, {schema}.adoption_row),
  {schema}.cancel_enqueued(bigint, text),
  {schema}.cancel_waiting_jobs(bigint[], text),
  {schema}.check_expiry(jsonb, integer),
  {schema}.finished_step_names(bigint),
  {schema}.is_moved_job({schema}.job_state, text),
  {schema}.set_expiry(bigint, jsonb),
  {schema}.timer_cover({schema}.subscription, interval, timestamptz, jsonb),
  {schema}.timer_cover_piece({schema}.watch, jsonb[]),
  {schema}.timer_row(text, regclass, text, interval, interval, text, text, text, boolean),
  {schema}.watch_record(text, text, jsonb, text, text),
  {schema}.watch_row(regclass, text, text, text[], text, text, text, boolean);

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
      'answer_call', 'batch_rows', 'call_groups_of_jobs', 'call_waits', 'choose_in_own_lane',
      'choose_in_shared_lane', 'choose_whole_rows', 'end_calls', 'first_rows', 'fitting_rows',
      'follow_retry', 'own_lane', 'running_rows', 'shared_lane_head', 'tenant_export',
      'tenant_list')
  loop
    execute format('drop function %s', unused);
  end loop;
end
$$;
