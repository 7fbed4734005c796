-- Keeps a debounced job from overlapping its *predecessors*, the earlier jobs of its unique key. A
-- debounce replaces only a pending job. If the earlier job is running, `enqueue` by default inserts
-- a second one, which could otherwise run beside it, or before its retry.
--
-- A job is claimed as usual, and an engine with the switch `strict` then calls `await_predecessors`
-- before the handler. While there is a predecessor, the job is *put off*: it becomes pending again.
--
-- A debounced row of `job` has:
--
--   debounced_by   its `unique_by`, which finds its key in any database of a fleet
--   debounced_at   when it got its arguments. It waits only for jobs with older arguments
--   behind_job_id  the job for which it was put off
--   is_awaited     true, so that the trigger `call_group` sees its end, whoever ends it
--
-- That trigger calls `wake_successors`, which makes the waiting jobs due. It misses one that is
-- locked, or not pending yet. So a job is put off only for a while, and then asks again.

-- Returns the other jobs that the unique key of the debounced job `j` lists. A key lists all its
-- unfinished jobs, except any that was retried after its end.
create or replace function {schema}.jobs_of_same_key(j {schema}.job) returns bigint[]
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  identity jsonb;
  hashes bytea[];
begin
  -- Returns no jobs unless the arguments have every member that `debounced_by` names ('{*}' and
  -- '{}' name none). After a change by hand they may lack one. `unique_identity` would then raise
  -- an error, which would keep the job from ending.
  if (j.debounced_by in ('{*}', '{}')
      or jsonb_typeof(j.arguments) = 'object' and j.arguments ?& j.debounced_by) is not true then
    return '{}';
  end if;

  identity := {schema}.unique_identity(j.tenant, j.arguments, j.debounced_by, null);

  -- A key's hash is made from the id of its kind. In a key that a tenant's move has copied here, it
  -- is still made from the kind's original name. Both hashes are looked up.
  hashes := array[
    {schema}.unique_hash(to_jsonb(j.subscription_id), identity),
    {schema}.unique_hash(
      (select to_jsonb(coalesce(s.former_names[1], s.name)) from {schema}.subscription s
       where s.id = j.subscription_id),
      identity)];

  return array(
    select i.id from {schema}.unique_key u, unnest(u.job_id || u.earlier_job_ids) i(id)
    where u.hash = any(hashes) and i.id <> j.id);
end
$$;

-- Returns the unfinished jobs of a debounced job's key that have older arguments.
create or replace function {schema}.predecessors_of(job_id bigint) returns bigint[]
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  own {schema}.job;
  others bigint[];
begin
  select * into own from {schema}.job j where j.id = job_id;
  others := {schema}.jobs_of_same_key(own);

  return array(
    select j.id from {schema}.job j
    where j.id = any(others)
      -- A predecessor is debounced itself, or has begun: it is running, or has had an attempt or a
      -- step. A job that is merely scheduled for later is none.
      and (j.debounced_at is not null or j.state = 'running' or j.attempt > 0
        or {schema}.unique_state(j.id, j.state) <> 'pending')
      -- Nor is a job that comes later in the same ordered lane, because it could not end while this
      -- job waits. `is not true` keeps the jobs without a lane or a place, for which the test is
      -- null.
      and (j.lane_id = own.lane_id and j.place > own.place) is not true
      and (coalesce(j.debounced_at, j.created_at), j.id) < (own.debounced_at, own.id));
end
$$;

-- Returns how long to put off a running debounced job, or null if its handler may be called.
--
-- A predecessor that is pending and has no steps, such as one that waits for a retry, is cancelled
-- as 'replaced' instead of being awaited. It gets no cancel event. `enqueue` would have replaced
-- such a job too. So this job need not wait out the predecessor's backoff, and the predecessor's
-- retry cannot overwrite newer work.
create or replace function {schema}.await_predecessors(job_id bigint, token bigint)
  returns interval language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  own {schema}.job;
  others bigint[];
  replaced bigint;
  predecessor bigint;
begin
  perform {schema}.check_lease(job_id, token);
  select * into own from {schema}.job j where j.id = job_id;
  others := {schema}.predecessors_of(job_id);

  for replaced in
    select j.id from {schema}.job j
    where j.id = any(others) and {schema}.unique_state(j.id, j.state) = 'pending'
      and (coalesce(j.debounced_at, j.created_at), j.id) < (own.debounced_at, own.id)
    for no key update skip locked
  loop
    update {schema}.job j set last_error = format('replaced by job %s', own.id)
    where j.id = replaced;
    perform {schema}.cancel_enqueued(replaced, 'replaced', null);
  end loop;

  select min(j.id) into predecessor from {schema}.job j where j.id = any(others);
  update {schema}.job j set behind_job_id = predecessor
    where j.id = job_id and j.lease_token = token and j.behind_job_id is distinct from predecessor;

  -- The job is put off for a quarter of the time that it has waited, from a second to a minute.
  return case when predecessor is not null
    then least(greatest((now() - own.debounced_at) / 4, '1 second'), '1 minute') end;
end
$$;

-- Makes the jobs due that were put off for a debounced job, which has just ended.
create or replace function {schema}.wake_successors(ended {schema}.job) returns void
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  woken bigint[];
begin
  -- Wakes nothing above READ COMMITTED, where locking a job that has changed since the snapshot
  -- would fail the transaction. Nor during a tenant's move, which deletes jobs that have not ended.
  if current_setting('transaction_isolation') <> 'read committed'
      or current_setting('postrider.moving', true) = 'on' then
    return;
  end if;

  woken := {schema}.jobs_of_same_key(ended);
  woken := array(
    select j.id from {schema}.job j
    where j.id = any(woken) and j.state = 'pending' and j.behind_job_id is not null
      and j.due_at < {schema}.tenant_horizon()
    for no key update skip locked);
  if woken = '{}' then
    return;
  end if;

  with made_due as (
    update {schema}.job j set due_at = least(j.due_at, now()), behind_job_id = null
    where j.id = any(woken)
    returning j.subscription_id, j.lane_id
  )
  {wake_lanes(jobs => made_due, due_at => now())};

  perform pg_notify({channel}, 'enqueued') where pg_notification_queue_usage() < 0.5;
end
$$;
