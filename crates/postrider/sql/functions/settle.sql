-- `complete` and `complete_many`: settle jobs inside the transaction of the handler that did their work.

-- Adds the jobs of a completed batch, but for the one that its row stands for, to `batched_count`, and
-- returns their number. Simultaneous calls can lose a count, which a chart of rates can bear.
create or replace function {schema}.count_batch(size smallint) returns smallint
  language plpgsql strict security definer set search_path = pg_catalog, pg_temp as $$
begin
  perform setval('{schema_in_literal}.batched_count', nextval('{schema_in_literal}.batched_count') + size - 2);
  return size;
end
$$;

-- Moves the rows that are held under a token to the history, and returns the number of their jobs.
create or replace function {schema}.complete_rows(ids bigint[], token bigint, output jsonb, batches boolean)
  returns bigint language plpgsql as $$
declare
  jobs bigint;
begin
  with gone as (
    delete from {schema}.job j
    where j.id = any((select $1)::bigint[]) and j.lease_token = $2 and ($4 or j.batch_size is null) returning j.*
  ), kept as (
    insert into {schema}.job_history
      (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
       subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
       arguments, headers, idempotency_key, key, tick_at, batch_size, batch)
    select g.id, g.event_seq, g.event_occurred_at, clock_timestamp(), g.started_at, g.created_at,
      (select l.session_id from {schema}.lease l where l.token = $2), g.subscription_id, g.attempt,
      g.extra_attempts, 'completed', g.origin, g.priority, g.tenant, g.last_error, $3, g.arguments,
      g.headers, g.idempotency_key, g.key, g.tick_at, {schema}.count_batch(g.batch_size), g.batch
    from gone g
  )
  select coalesce(sum(coalesce(g.batch_size, 1)), 0) into jobs from gone g;
  return jobs;
end
$$;

-- Splits a job's whole batch, so that only this transaction makes the handlers of its other jobs wait.
create or replace function {schema}.split_whole(job_id bigint, token bigint) returns void language plpgsql as $$
begin
  perform {schema}.split_off((j.batch).ids, array_fill($2, array[j.batch_size]), false, true)
  from {schema}.job j where j.id = {schema}.unfinished_row_of($1) and j.batch_size is not null;
end
$$;

create or replace function {schema}.refuse_stale(job_id bigint, token bigint) returns void language sql as $$
  select {schema}.refuse('PR005', 'token', format('job %s is no longer held under token %s', $1, $2),
    'Its lease was lost; another worker has the job or has settled it. Roll back.')
$$;

-- Public API: completes a running job in the transaction that did its work, so that both commit or
-- neither does. `token` is the lease token that came with the job, and `output` is kept as its result.
create or replace function {schema}.complete(job_id bigint, token bigint, output jsonb default null)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if $3 is not null and not {schema}.is_short($3) and ({schema}.json_size($3)).is_expanded then
    perform {schema}.refuse('PR003', 'output',
      'output: the exponents of its numbers make it too long',
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.');
  end if;
  if {schema}.complete_rows(array[$1], $2, $3, false) = 1 then
    return;
  end if;
  perform {schema}.split_whole($1, $2);
  if {schema}.complete_rows(array[$1], $2, $3, false) = 0 then
    perform {schema}.refuse_stale($1, $2);
  end if;
end
$$;

-- Public API: completes up to 1,000 running jobs that share a lease token, in the transaction that did
-- their work. It fails if any of them is no longer held.
create or replace function {schema}.complete_many(job_ids bigint[], token bigint)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  lost bigint;
begin
  if $1 is null or cardinality($1) > 1000 then
    perform {schema}.refuse('PR002', 'job_ids', 'job_ids: must be an array of at most 1000 ids');
  end if;
  perform {schema}.split_off($1, array_fill($2, array[cardinality($1)]), true, true);
  lost := (select count(distinct id) from unnest($1) id) - {schema}.complete_rows($1, $2, null, true);
  perform {schema}.keep_batches_whole(false);
  if lost > 0 then
    perform {schema}.refuse('PR005', 'token',
      format('%s of the jobs are no longer held under token %s', lost, $2),
      'Their lease was lost; another worker has the jobs or has settled them. Roll back.');
  end if;
end
$$;
