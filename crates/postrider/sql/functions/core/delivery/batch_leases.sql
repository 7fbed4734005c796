-- Locks and completes leased jobs that may be in batches, for the functions that a handler calls in
-- its own transaction: those of `settle.sql` and `steps/steps.sql`.

-- Counts the jobs of a completed batch for the chart of rates, and returns `size`. That chart
-- counts the rows of the history, so the sequence `batched_count` must add the batch's other
-- `size - 1` jobs. `nextval` adds one of them, and `setval` the remaining `size - 2`. Simultaneous
-- calls can lose a count, which is acceptable for a chart.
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

-- Splits the batch that contains a job, if there is one, into single jobs. A split locks the
-- batch's row until the transaction ends. If each handler split off only its own job, the handlers
-- would get that lock one after another. This way, all others wait only for this transaction.
create or replace function {schema}.split_whole(job_id bigint, token bigint) returns void
  language plpgsql as $$
begin
  -- The arguments are the batch's ids, the token for each, `together` (false) and `waits` (true).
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
  -- If the job has no row of its own at the first try, its batch is split for the second.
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
