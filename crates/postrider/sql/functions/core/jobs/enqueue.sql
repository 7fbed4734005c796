-- `enqueue`: writes a job in the caller's transaction.
--
-- `enqueue` and `enqueue_many` are SECURITY DEFINER; their helpers are granted to no role.

-- Returns whether a subscription or job kind is reserved, so that only Postrider creates its jobs.
create or replace function {schema}.is_own(name text) returns boolean
  language sql immutable as $$
  select name in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
$$;

-- Suggests declared job kinds similar to an undeclared one; see `nearest_types`.
create or replace function {schema}.nearest_kinds(wanted text) returns text
  language sql stable as $$
  with kind as (
    select s.name from {schema}.subscription s
    where s.source = 'enqueue' and s.deleted_at is null and not {schema}.is_own(s.name)
  )
  select {schema}.most_alike(wanted, array(
    (select k.name from kind k where k.name >= wanted order by k.name limit 200)
    union (select k.name from kind k where k.name < wanted order by k.name desc limit 200)
    union (select k.name from kind k where right(k.name, 6) = right(wanted, 6) limit 100)))
$$;

-- Rejects a job kind that is undeclared or reserved.
create or replace function {schema}.refuse_kind(kind text, batch_position integer) returns void
  language plpgsql as $$
declare
  nearest text;
begin
  perform {schema}.check_text('kind', kind, 128, batch_position);
  if {schema}.is_own(kind) then
    perform {schema}.refuse('PR002', 'kind',
      format('kind: %s is reserved for Postrider''s own use', kind),
      'Postrider creates these jobs itself; declare a job kind with another name.', batch_position);
  end if;

  if exists (select from {schema}.subscription s where s.name = kind and s.deleted_at is null) then
    perform {schema}.refuse('PR007', 'kind', format('kind: %s is a subscription to events', kind),
      'The relay creates the jobs of a subscription; declare a job kind with another name.',
      batch_position);
  end if;

  nearest := {schema}.nearest_kinds(kind);
  perform {schema}.refuse('PR007', 'kind', format('kind: %s is not declared', kind),
    case when nearest is not null then 'Similar declared kinds: ' || nearest || '.'
         else 'Declare the job kind in the program that handles it, '
              'or with `postrider jobs declare`.'
    end, batch_position);
end
$$;

-- Rejects an interval that is negative or longer than a year.
create or replace function {schema}.check_span(
  field text, span interval, batch_position integer) returns void
  language plpgsql as $$
begin
  if span < interval '0' or span > interval '366 days' then
    perform {schema}.refuse('PR002', field,
      format('%s: %s is out of range (0 to 1 year)', field, span), null, batch_position);
  end if;
end
$$;

-- Validates the arguments and the options of a job that is enqueued `at` that time, and returns
-- when it is due.
create or replace function {schema}.checked_due_at(
  arguments jsonb, run_at timestamptz, delay interval, priority text, max_attempts integer,
  tenant text, key text, unique_by text[], unique_states text[], unique_for interval,
  debounce interval, debounce_max interval, batch_position integer, at timestamptz)
  returns timestamptz language plpgsql as $$
declare
  due timestamptz;
begin
  if arguments is null then
    perform {schema}.refuse('PR002', 'arguments', 'arguments: are missing',
      'Pass {} for a job without arguments.', batch_position);
  elsif not {schema}.is_short(arguments) then
    perform {schema}.check_json('arguments', arguments, batch_position);
  end if;

  if ((tenant = '' or {schema}.is_name(tenant, 255))
      and (key is null or {schema}.is_name(key, 1024)))
      is not true then
    perform {schema}.check_text('tenant', tenant, 255, batch_position);
    perform {schema}.check_text('key', key, 1024, batch_position);
  end if;

  if num_nonnulls(run_at, delay, debounce) > 1 then
    perform {schema}.refuse('PR002', 'run_at',
      'run_at: only one of run_at, delay and debounce is allowed', null, batch_position);
  end if;

  if least(delay, unique_for, debounce, debounce_max) < interval '0'
     or greatest(delay, unique_for, debounce, debounce_max) > interval '366 days' then
    perform {schema}.check_span('delay', delay, batch_position);
    perform {schema}.check_span('unique_for', unique_for, batch_position);
    perform {schema}.check_span('debounce', debounce, batch_position);
    perform {schema}.check_span('debounce_max', debounce_max, batch_position);
  end if;

  due := coalesce(run_at, at + coalesce(delay, debounce, interval '0'));
  if not due between at - interval '100 years' and at + interval '100 years' then
    perform {schema}.refuse('PR002', 'run_at', 'run_at: is more than a hundred years away', null,
      batch_position);
  end if;

  if priority not in ('high', 'normal', 'low', 'bulk') then
    perform {schema}.refuse('PR002', 'priority',
      format('priority: %s is not one of high, normal, low, bulk', to_json(priority)), null,
      batch_position);
  end if;

  if max_attempts not between 1 and 1000 then
    perform {schema}.refuse('PR002', 'max_attempts',
      'max_attempts: must be between 1 and 1000', null, batch_position);
  end if;

  if unique_by is null and num_nonnulls(unique_for, debounce, debounce_max) > 0
     or debounce is null and debounce_max is not null then
    perform {schema}.refuse('PR002', 'unique_by',
      'unique_by: is required with unique_for or debounce; debounce_max requires debounce', null,
      batch_position);
  end if;

  if unique_by is not null
      and (unique_states is null or array_position(unique_states, null) is not null
      or not unique_states <@ '{pending,running,completed,discarded,cancelled}'::text[]
      or cardinality(unique_states) = 0) then
    perform {schema}.refuse('PR002', 'unique_states',
      'unique_states: must be one or more of pending, running, completed, discarded, cancelled',
      null, batch_position);
  end if;

  return due;
end
$$;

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
  standing bigint;
  at timestamptz := clock_timestamp();
  due timestamptz := at;
  lane bigint;
  new_idempotency_key uuid;
begin
  -- Takes the insert's lock before the id, which is the job's place. The end of a tenant's move
  -- places the last held jobs anew while it locks `job`, so a writer that waited there with its id
  -- would get ahead of them.
  lock table only {schema}.job in row exclusive mode;

  -- The second round looks for a kind that has been renamed.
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

  -- Typical jobs pass in one expression; each extra one would slow down every job.
  if (num_nonnulls(run_at, delay, priority, max_attempts, key, unique_by, unique_for, debounce,
      debounce_max, expires_at, expires_after) = 0 and tenant = '' and {schema}.is_short(arguments))
      is not true then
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
  if unique_by is not null then
    standing := {schema}.claim_unique_job(found_kind.id, coalesce(found_kind.former_names[1], kind),
      {schema}.unique_identity(tenant, arguments, unique_by, batch_position),
      enqueue.job_id, unique_states, unique_for, at, debounce is not null, tenant);
  end if;

  if standing is not null then
    enqueue.job_id := standing;
    enqueue.result := 'exists';
    if debounce is null then
      return;
    end if;

    -- Debounce: take the latest arguments and restart the delay, up to `debounce_max` if set. The
    -- job gets a new idempotency key, because with the key of an earlier attempt another system
    -- would take the new arguments for a repetition.
    update {schema}.job j
      set arguments = enqueue.arguments, headers = nullif(enqueue.headers, '{}'),
        idempotency_key = gen_random_uuid(), debounced_by = unique_by,
        debounced_at = clock_timestamp(), behind_job_id = null, is_awaited = true,
        start_by = null,
        due_at = case when debounce_max is null then due
          else least(due, greatest(at, j.created_at + debounce_max)) end
      where j.id = standing and {schema}.unique_state(j.id, j.state) = 'pending';
    if found then
      enqueue.result := 'replaced';
      perform {schema}.set_expiry(standing, expires_at, expires_after)
        where expires_at is not null or expires_after is not null;
      {call_lanes(jobs => (select * from {schema}.job j where j.id = standing))};
    end if;

    return;
  end if;

  if found_kind.lane_by is not null then
    lane := {schema}.lane_of(found_kind.id, found_kind.lane_by, tenant, key, false);
  end if;

  -- Draws the key outside the insert, where a volatile function would add a step to the plan.
  new_idempotency_key := gen_random_uuid();

  -- Inserts and calls in two statements, so that a job without a lane pays only for the first.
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

  if num_nonnulls(lane, debounce, expires_at, expires_after) > 0 then
    if lane is not null then
      {call_lanes(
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

  -- As in `record`, notify only if a relay is asleep. Jobs due later are found by polling.
  if due <= at and current_setting('postrider.wake', true) is distinct from 'off'
     and not pg_try_advisory_xact_lock_shared({bell_key})
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify({channel}, 'enqueued');
  end if;
end
$$;

-- Obsolete signatures. Dropped here rather than in a migration, so that their callers are replaced
-- in the same transaction.
drop function if exists {schema}.claim_unique_key(bytea, bigint, text[], interval, timestamptz),
  {schema}.claim_unique_key(bytea, bigint, text[], interval, timestamptz, boolean),
  {schema}.unique_hash(integer, text, jsonb, text[], integer);

-- Rejects a batch element with unknown or malformed fields.
create or replace function {schema}.check_job(job jsonb, batch_position integer) returns void
  language plpgsql as $$
declare
  converted constant text[] :=
    '{run_at,max_attempts,delay,unique_for,debounce,debounce_max,expires_at,expires_after}';
  odd text;
begin
  if jsonb_typeof(job) <> 'object' then
    perform {schema}.refuse('PR002', 'jobs',
      format('must be an object, not a JSON %s', jsonb_typeof(job)), null, batch_position);
  end if;

  select string_agg(k, ', ' order by k) into odd from jsonb_object_keys(job) k
    where k not in ('kind', 'arguments', 'run_at', 'delay', 'priority', 'max_attempts',
      'tenant', 'key', 'unique_by', 'unique_states', 'unique_for', 'debounce', 'debounce_max',
      'group', 'headers', 'expires_at', 'expires_after');
  if odd is not null then
    perform {schema}.refuse('PR002', 'jobs', 'unknown field: ' || odd, null, batch_position);
  end if;

  select f.key into odd from jsonb_each(job) f
    where f.key <> 'arguments' and jsonb_typeof(f.value) not in ('null', case f.key
      when 'max_attempts' then 'number' when 'unique_by' then 'array'
      when 'unique_states' then 'array'
      when 'headers' then 'object' else 'string' end) limit 1;
  if odd is not null then
    perform {schema}.refuse('PR002', odd,
      format('%s: must not be a JSON %s', odd, jsonb_typeof(job -> odd)), null, batch_position);
  end if;

  if job ?| converted then
    -- The error of a cast names neither the field nor the job. This block writes nothing, so it
    -- takes no transaction id.
    begin
      foreach odd in array converted loop
        if odd in ('run_at', 'expires_at') then
          perform (job ->> odd)::timestamptz;
        elsif odd = 'max_attempts' then
          perform (job ->> odd)::integer;
        elsif job ? odd then
          perform (job ->> odd)::interval;
        end if;
      end loop;
    exception when data_exception then
      -- Keeps the cast's SQLSTATE, because callers may catch it.
      perform {schema}.refuse(sqlstate, odd,
        format('%s: %s is not %s', odd, left((job -> odd)::text, 100),
        case when odd like '%at' then 'a time such as "2027-01-31T06:00:00Z"'
          when odd = 'max_attempts' then 'a whole number between 1 and 1000'
          else 'a duration such as "5 minutes"' end), null, batch_position);
    end;
  end if;
end
$$;

-- Converts a JSON array to a text array; returns null for any other value.
create or replace function {schema}.texts_of(list jsonb) returns text[]
  language sql immutable as $$
  select case when jsonb_typeof(list) = 'array'
    then array(select jsonb_array_elements_text(list)) end
$$;

-- Enqueues a batch element with `enqueue`.
create or replace function {schema}.enqueue_element(
  job jsonb, batch_position integer, out job_id bigint, out result text) language plpgsql as $$
begin
  perform {schema}.check_job(job, batch_position);

  select e.job_id, e.result into enqueue_element.job_id, enqueue_element.result
  from {schema}.enqueue(job ->> 'kind', coalesce(job -> 'arguments', '{}'),
    (job ->> 'run_at')::timestamptz, (job ->> 'delay')::interval, job ->> 'priority',
    (job ->> 'max_attempts')::integer, coalesce(job ->> 'tenant', ''), job ->> 'key',
    {schema}.texts_of(job -> 'unique_by'),
    coalesce({schema}.texts_of(job -> 'unique_states'), '{pending}'),
    (job ->> 'unique_for')::interval, (job ->> 'debounce')::interval,
    (job ->> 'debounce_max')::interval, batch_position, nullif(job -> 'headers', 'null'),
    (job ->> 'expires_at')::timestamptz, (job ->> 'expires_after')::interval) e;
end
$$;
