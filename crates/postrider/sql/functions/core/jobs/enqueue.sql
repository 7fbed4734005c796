-- `enqueue`: writes a job in the caller's transaction. `job_checks.sql` has the checks of its
-- input.
--
-- `enqueue` and `enqueue_many` are SECURITY DEFINER; their helpers are granted to no role.

-- Public API: enqueues a job in the caller's transaction. Returns its id and the result:
-- `inserted`, `exists` (a matching unique job exists) or `replaced` (that job now has these
-- arguments and headers, and a new idempotency key).
-- - `kind`: A declared job kind, which also determines the queue.
-- - `arguments`: Any JSON, up to the payload limit.
-- - `run_at`, `delay`: The earliest start, as a time or as a delay of up to a year.
-- - `priority`: `high`, `normal`, `low` or `bulk`. By default it is the kind's.
-- - `max_attempts`: From 1 to 1,000. By default it is the kind's, and it shifts when that changes.
-- - `tenant`, `key`: The job's owner, and the entity that it concerns.
-- - `unique_by`: The top-level arguments that make the job unique for its kind and tenant. `{*}`
--   compares all, and `{}` none.
-- - `unique_states`: The states in which an existing job counts.
-- - `unique_for`: How long an existing job counts after it was enqueued.
-- - `debounce`, `debounce_max`: With `unique_by`, a delay that each call restarts, and its limit
--   from the first call.
-- - `batch_position`: Omit it. It is only for `enqueue_many`.
-- - `headers`: An object of strings for the handler, such as a `traceparent`, with the limits of an
--   event's. Pass it by name.
-- - `expires_at`, `expires_after`: The deadline for the job's start, as a time or as a span of up
--   to a year from when it is due. After it, the job is discarded. Pass them by name.
create or replace function {schema}.enqueue(
  kind text, arguments jsonb default '{}', run_at timestamptz default null,
  delay interval default null, priority text default null, max_attempts integer default null,
  tenant text default '', key text default null, unique_by text[] default null,
  unique_states text[] default '{pending}', unique_for interval default null,
  debounce interval default null, debounce_max interval default null,
  batch_position integer default null, headers jsonb default null,
  expires_at timestamptz default null, expires_after interval default null, out job_id bigint,
  out result text)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  found_kind record;
  duplicate_id bigint;
  at timestamptz := clock_timestamp();
  due timestamptz := at;
  lane bigint;
  new_idempotency_key uuid;
begin
  -- Takes the insert's table lock before drawing the id, which is the job's place in an ordered
  -- lane. At its end, a tenant's move locks `job` and gives new places to the jobs that it has
  -- held. A writer that drew its id first and then waited for that lock would have a lower place
  -- than those older jobs, and overtake them.
  lock table only {schema}.job in row exclusive mode;

  -- Looks up the kind. If it has been renamed, a second round looks up its current name.
  loop
    select s.id, s.priority, s.max_attempts, s.lane_by, s.lane_on_failure, s.former_names
    into found_kind
    from {schema}.subscription s
    where s.name = kind and s.source = 'enqueue' and s.deleted_at is null
      and not {schema}.is_own(s.name);
    exit when found;

    if {schema}.current_name(kind) is not distinct from kind then
      perform {schema}.refuse_kind(kind, batch_position);
    end if;
    kind := {schema}.current_name(kind);
  end loop;

  -- Validates the job. A typical one has no options, no tenant and short arguments. It passes this
  -- one test, because each further expression would slow down every job. If the test fails, or is
  -- null for a null tenant or null arguments, the full checks run.
  if (num_nonnulls(run_at, delay, priority, max_attempts, key, unique_by, unique_for, debounce,
      debounce_max, expires_at, expires_after) = 0
    and tenant = ''
    and {schema}.is_short(arguments)) is not true
  then
    due := {schema}.checked_due_at(arguments, run_at, delay, priority, max_attempts, tenant, key,
      unique_by, unique_states, unique_for, debounce, debounce_max, batch_position, at);

    if expires_at is not null or expires_after is not null then
      perform {schema}.check_expiry(expires_at, expires_after, run_at, batch_position);
    end if;
  end if;

  -- The outer test spares a job without headers the setup of the inner expression.
  if headers is not null then
    if not {schema}.is_trace_only(headers) then
      perform {schema}.check_headers(headers, batch_position);
    end if;
  end if;

  enqueue.job_id := nextval('{schema_in_literal}.job_id_seq');
  enqueue.result := 'inserted';

  -- A unique job claims its unique key. If another job keeps that key, `duplicate_id` is that job.
  -- The kind's name is passed as it was before any rename, so that a rename changes no key.
  -- `debounce is not null` is the argument `will_change`: a debounce updates the job that it finds.
  if unique_by is not null then
    duplicate_id := {schema}.claim_unique_job(
      found_kind.id, coalesce(found_kind.former_names[1], kind),
      {schema}.unique_identity(tenant, arguments, unique_by, batch_position),
      enqueue.job_id, unique_states, unique_for, at, debounce is not null, tenant);
  end if;

  if duplicate_id is not null then
    enqueue.job_id := duplicate_id;
    enqueue.result := 'exists';
    if debounce is null then
      return;
    end if;

    -- Debounces: the pending job takes the latest arguments and restarts its delay, up to
    -- `debounce_max`. It gets a new idempotency key, because with the key of an earlier attempt
    -- another system would take the new arguments for a repetition. Its deadline, `start_by`, is
    -- replaced below. `debounce.sql` explains `debounced_by` and the three columns after it.
    update {schema}.job j
    set arguments = enqueue.arguments,
      headers = nullif(enqueue.headers, '{}'),
      idempotency_key = gen_random_uuid(),
      debounced_by = unique_by,
      debounced_at = clock_timestamp(),
      behind_job_id = null,
      is_awaited = true,
      start_by = null,
      due_at = case
        when debounce_max is null then due
        else least(due, greatest(at, j.created_at + debounce_max))
      end
    where j.id = duplicate_id and {schema}.unique_state(j.id, j.state) = 'pending';

    if found then
      enqueue.result := 'replaced';
      perform {schema}.set_expiry(duplicate_id, expires_at, expires_after)
        where expires_at is not null or expires_after is not null;
      {wake_lanes(jobs => (select * from {schema}.job j where j.id = duplicate_id))};
    end if;

    return;
  end if;

  -- The last argument is `is_batched`, which an enqueued job never is.
  if found_kind.lane_by is not null then
    lane := {schema}.lane_of(found_kind.id, found_kind.lane_by, tenant, key, false);
  end if;

  -- The key is drawn before the insert, to whose plan a volatile function would add a step.
  new_idempotency_key := gen_random_uuid();

  -- Inserts the job. Its lane is woken by a second statement, so that a job without a lane does not
  -- pay for it.
  {insert_jobs(
    source => (select) one_row,
    id => enqueue.job_id,
    subscription_id => found_kind.id,
    origin => 'enqueue',
    priority => coalesce(
      array_position('{high,normal,low,bulk}'::text[], enqueue.priority)::smallint,
      found_kind.priority),
    tenant => enqueue.tenant,
    created_at => at,
    due_at => due,
    arguments => enqueue.arguments,
    headers => nullif(enqueue.headers, '{}'),
    idempotency_key => new_idempotency_key,
    key => enqueue.key,
    extra_attempts => coalesce(enqueue.max_attempts - found_kind.max_attempts, 0),
    lane_id => lane,
    place => case when found_kind.lane_on_failure is not null then enqueue.job_id end)};

  -- A typical job has no lane, debounce or deadline, and skips the three steps with this one test.
  if num_nonnulls(lane, debounce, expires_at, expires_after) > 0 then
    if lane is not null then
      {wake_lanes(
        jobs => (select found_kind.id as subscription_id, lane as lane_id),
        due_at => due)};
    end if;

    if debounce is not null then
      update {schema}.job j
        set debounced_by = unique_by, debounced_at = clock_timestamp(), is_awaited = true
        where j.id = enqueue.job_id;
    end if;

    if expires_at is not null or expires_after is not null then
      perform {schema}.set_expiry(enqueue.job_id, expires_at, expires_after);
    end if;
  end if;

  -- Wakes the relay as `wake_relay` does, but inline. A job that is due later is found by polling.
  if due <= at and current_setting('postrider.wake', true) is distinct from 'off'
     and not pg_try_advisory_xact_lock_shared({bell_key})
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify({channel}, 'enqueued');
  end if;
end
$$;
