-- `complete` and `complete_many`: settle jobs inside the transaction of the handler that did their
-- work.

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

  -- Most jobs have a row of their own, and the first try completes them. A job in a batch is left
  -- alone (`batches` is false), so its batch is split for a second try. If that completes nothing
  -- either, the job is not leased under this token.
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
-- did their work. It fails if any of them is no longer leased.
create or replace function {schema}.complete_many(job_ids bigint[], token bigint)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  lost bigint;
begin
  if job_ids is null or cardinality(job_ids) > 1000 then
    perform {schema}.refuse('PR002', 'job_ids', 'job_ids: must be an array of at most 1000 ids');
  end if;

  -- `split_off` separates these jobs from the others in their batches, but keeps them `together`
  -- (the first true), and `waits` for locked batches (the second). `complete_rows` then completes
  -- their rows, with no output (null) and including `batches` (true). `lost` counts the jobs that
  -- it missed.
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

-- Returns the tenant of a job, and raises an error if the job is not leased under the token. A job
-- in a batch gets a row of its own here, so that no handler's transaction has to split the batch.
--
-- A leased job that already has its own row is only read, without a lock. For any other, the first
-- subquery is null, and `lock_leased_job` splits its batch or raises the error.
create or replace function {schema}.check_lease(job_id bigint, token bigint) returns text
  language plpgsql as $$
begin
  return coalesce(
    (select (select j.tenant from {schema}.job j where j.id = job_id)
     -- The count is one only for a job that is leased under the token and has a row of its own.
     from ({count_jobs(which => j.id = job_id and j.lease_token = token)}) c
     where c.jobs = 1),
    {schema}.lock_leased_job(job_id, token));
end
$$;
