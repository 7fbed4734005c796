-- Locks and completes leased jobs that may be in batches, for the functions that a handler calls in
-- its own transaction: those of `settle.sql` and `steps/steps.sql`.

-- Counts the jobs of a completed batch in the sequence `batched_count`, and returns `size`. The
-- batch's row is counted elsewhere as one job, so this adds `size - 1`, of which `nextval` adds
-- one. Simultaneous calls can lose a count, which is acceptable for a chart of rates.
create or replace function {schema}.count_batch(size smallint) returns smallint
  language plpgsql strict security definer set search_path = pg_catalog, pg_temp as $$
begin
  perform setval('{schema_in_literal}.batched_count',
    nextval('{schema_in_literal}.batched_count') + size - 2);
  return size;
end
$$;

-- Completes the rows `ids` that are leased under a token, and returns the number of their jobs.
-- Rows that are batches are left alone unless `batches` is true.
create or replace function {schema}.complete_rows(
  ids bigint[], token bigint, output jsonb, batches boolean)
  returns bigint language plpgsql as $$
declare
  jobs bigint;
begin
  -- `(select ids)` hides the array's length from the planner, so that one plan serves all calls.
  -- `count_batch` is called for its effect, and only for batches, because it is strict.
  with gone as (
    delete from {schema}.job j
    where j.id = any((select ids)::bigint[]) and j.lease_token = complete_rows.token
      and (batches or j.batch_size is null)
    returning j.*, {schema}.count_batch(j.batch_size)
  ),

  kept as (
    {record_completed(
      jobs => gone,
      session => (select l.session_id from {schema}.lease l where l.token = complete_rows.token),
      at => clock_timestamp(),
      output => complete_rows.output)}
  )

  select coalesce(sum(coalesce(g.batch_size, 1)), 0) into jobs from gone g;

  return jobs;
end
$$;

-- Splits a job's batch into single jobs. The handlers of the other jobs then wait only for this
-- transaction, whereas splitting off one job at a time would make each wait for the one before.
create or replace function {schema}.split_whole(job_id bigint, token bigint) returns void
  language plpgsql as $$
begin
  -- The jobs do not stay `together` (false), and the call `waits` for a locked batch (true).
  perform {schema}.split_off((j.batch).ids, array_fill(token, array[j.batch_size]), false, true)
  from {schema}.job j
  where j.id = {schema}.unfinished_row_of(job_id) and j.batch_size is not null;
end
$$;

-- Locks a running job against its settle and its rescue, and returns its tenant. Raises an error if
-- the job is not leased under the token. A job in a batch first gets a row of its own, because the
-- lock would otherwise stop the batch's other jobs too.
create or replace function {schema}.lock_leased_job(job_id bigint, token bigint) returns text
  language plpgsql as $$
declare
  tenant text;
begin
  -- The second try finds a job that the first has taken out of its batch.
  for try in 1..2 loop
    select j.tenant into tenant from {schema}.job j
      where j.id = job_id and j.lease_token = token and j.batch_size is null for share;
    if found then
      return tenant;
    end if;

    perform {schema}.split_whole(job_id, token);
  end loop;

  perform {schema}.refuse_stale(job_id, token);
end
$$;
