-- `complete` and `complete_many`: settle jobs inside the transaction of the handler that did their
-- work.

-- Adds the jobs of a completed batch to `batched_count`, except for the one that its row stands
-- for, and returns `size`. Simultaneous calls can lose a count, which is acceptable for a chart of
-- rates.
create or replace function {schema}.count_batch(size smallint) returns smallint
  language plpgsql strict security definer set search_path = pg_catalog, pg_temp as $$
begin
  perform setval('{schema_in_literal}.batched_count',
    nextval('{schema_in_literal}.batched_count') + size - 2);
  return size;
end
$$;

-- Moves the rows that are leased under a token to the history, and returns the number of their
-- jobs.
create or replace function {schema}.complete_rows(
  ids bigint[], token bigint, output jsonb, batches boolean)
  returns bigint language plpgsql as $$
declare
  jobs bigint;
begin
  with gone as (
    delete from {schema}.job j
    where j.id = any((select ids)::bigint[]) and j.lease_token = complete_rows.token
      and (batches or j.batch_size is null) returning j.*
  ), kept as (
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
  perform {schema}.split_off((j.batch).ids, array_fill(token, array[j.batch_size]), false, true)
  from {schema}.job j where j.id = {schema}.unfinished_row_of(job_id) and j.batch_size is not null;
end
$$;

-- Raises PR005 for a job that is not leased under this token.
create or replace function {schema}.refuse_stale(job_id bigint, token bigint) returns void
  language sql as $$
  select {schema}.refuse('PR005', 'token',
    format('job %s is no longer held under token %s', job_id, token),
    'Its lease was lost; another worker has the job or has settled it. Roll back.')
$$;

-- Public API: completes a running job in the transaction that did its work, so that both commit or
-- neither does. `token` is the lease token that came with the job, and `output` is kept as its
-- result.
create or replace function {schema}.complete(job_id bigint, token bigint, output jsonb default null)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if output is not null and not {schema}.is_short(output)
      and ({schema}.json_size(output)).is_expanded then
    perform {schema}.refuse('PR003', 'output',
      'output: the exponents of its numbers make it too long',
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.');
  end if;
  if {schema}.complete_rows(array[job_id], token, output, false) = 1 then
    return;
  end if;
  perform {schema}.split_whole(job_id, token);
  if {schema}.complete_rows(array[job_id], token, output, false) = 0 then
    perform {schema}.refuse_stale(job_id, token);
  end if;
end
$$;

-- Public API: completes up to 1,000 running jobs that share a lease token, in the transaction that
-- did their work. It fails if any of them is no longer held.
create or replace function {schema}.complete_many(job_ids bigint[], token bigint)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  lost bigint;
begin
  if job_ids is null or cardinality(job_ids) > 1000 then
    perform {schema}.refuse('PR002', 'job_ids', 'job_ids: must be an array of at most 1000 ids');
  end if;
  perform {schema}.split_off(job_ids, array_fill(token, array[cardinality(job_ids)]), true, true);
  lost := (select count(distinct id) from unnest(job_ids) id)
    - {schema}.complete_rows(job_ids, token, null, true);
  perform {schema}.keep_batches_whole(false);
  if lost > 0 then
    perform {schema}.refuse('PR005', 'token',
      format('%s of the jobs are no longer held under token %s', lost, token),
      'Their lease was lost; another worker has the jobs or has settled them. Roll back.');
  end if;
end
$$;
