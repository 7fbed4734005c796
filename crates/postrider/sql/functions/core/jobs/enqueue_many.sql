-- `enqueue_many`: enqueues a batch of jobs with a few statements.
--
-- A job is *plain* if it is valid, and neither unique nor expiring. If one scan finds all jobs
-- plain, one statement writes them. Any other batch goes through `enqueue` job by job, which locks
-- the unique keys in the batch's order and reports the first error.

-- Rejects a batch element with unknown or malformed fields.
create or replace function {schema}.check_job(job jsonb, batch_position integer) returns void
  language plpgsql as $$
declare
  -- The fields that `enqueue_element` casts from text.
  cast_fields constant text[] :=
    '{run_at,max_attempts,delay,unique_for,debounce,debounce_max,expires_at,expires_after}';
  field text;
begin
  if jsonb_typeof(job) <> 'object' then
    perform {schema}.refuse('PR002', 'jobs',
      format('must be an object, not a JSON %s', jsonb_typeof(job)), null, batch_position);
  end if;

  select string_agg(k, ', ' order by k) into field
  from jsonb_object_keys(job) k
  where k not in (
    'kind', 'arguments', 'run_at', 'delay', 'priority', 'max_attempts', 'tenant', 'key',
    'unique_by', 'unique_states', 'unique_for', 'debounce', 'debounce_max', 'group', 'headers',
    'expires_at', 'expires_after');
  if field is not null then
    perform {schema}.refuse('PR002', 'jobs', 'unknown field: ' || field, null, batch_position);
  end if;

  select f.key into field
  from jsonb_each(job) f
  where f.key <> 'arguments'
    and jsonb_typeof(f.value) not in ('null', case f.key
      when 'max_attempts' then 'number'
      when 'unique_by' then 'array'
      when 'unique_states' then 'array'
      when 'headers' then 'object'
      else 'string'
    end)
  limit 1;
  if field is not null then
    perform {schema}.refuse('PR002', field,
      format('%s: must not be a JSON %s', field, jsonb_typeof(job -> field)), null, batch_position);
  end if;

  if job ?| cast_fields then
    -- Tries the casts, because their own errors name neither the field nor the job. This block
    -- writes nothing, so it takes no transaction id.
    begin
      foreach field in array cast_fields loop
        if field in ('run_at', 'expires_at') then
          perform (job ->> field)::timestamptz;
        elsif field = 'max_attempts' then
          perform (job ->> field)::integer;
        elsif job ? field then
          perform (job ->> field)::interval;
        end if;
      end loop;
    exception when data_exception then
      -- Keeps the cast's SQLSTATE, because callers may catch it.
      perform {schema}.refuse(sqlstate, field,
        format('%s: %s is not %s', field, left((job -> field)::text, 100),
          case
            when field like '%at' then 'a time such as "2027-01-31T06:00:00Z"'
            when field = 'max_attempts' then 'a whole number between 1 and 1000'
            else 'a duration such as "5 minutes"'
          end),
        null, batch_position);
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

-- Enqueues a batch element with `enqueue`, and returns the same.
create or replace function {schema}.enqueue_element(
  job jsonb, batch_position integer, out job_id bigint, out result text) language plpgsql as $$
begin
  perform {schema}.check_job(job, batch_position);

  select e.job_id, e.result into enqueue_element.job_id, enqueue_element.result
  from {schema}.enqueue(
    job ->> 'kind',
    coalesce(job -> 'arguments', '{}'),
    (job ->> 'run_at')::timestamptz,
    (job ->> 'delay')::interval,
    job ->> 'priority',
    (job ->> 'max_attempts')::integer,
    coalesce(job ->> 'tenant', ''),
    job ->> 'key',
    {schema}.texts_of(job -> 'unique_by'),
    coalesce({schema}.texts_of(job -> 'unique_states'), '{pending}'),
    (job ->> 'unique_for')::interval,
    (job ->> 'debounce')::interval,
    (job ->> 'debounce_max')::interval,
    batch_position,
    nullif(job -> 'headers', 'null'),
    (job ->> 'expires_at')::timestamptz,
    (job ->> 'expires_after')::interval) e;
end
$$;

-- Returns whether `enqueue` would accept and insert every job of a batch, so that one statement can
-- write them. In doubt, returns false. The conditions repeat those of `checked_due_at`.
create or replace function {schema}.are_plain_jobs(jobs jsonb, at timestamptz) returns boolean
  language plpgsql as $$
begin
  -- The jobs of a batch mostly share their headers, so each value is checked once.
  if jobs @? '$[*].headers' then
    perform {schema}.check_headers(h.headers, null)
    from (select distinct e.job -> 'headers' from jsonb_array_elements(jobs) e(job)) h(headers)
    where h.headers <> 'null' and not {schema}.is_trace_only(h.headers);
  end if;

  -- Groups the jobs by kind, so that each kind is looked up once. `having` keeps the kinds that
  -- rule out the single statement: those that are not declared (the subquery is null), and those
  -- with more jobs than plain jobs. The result is true if there is no such kind.
  --
  -- `options` has a job's fields without a column of their own, and is null if the job is no
  -- object. `->> 0` gives the text of a JSON string, and `offset 0` has each field extracted only
  -- once.
  return not exists (
    select from (
      select e.job -> 'kind' as kind,
        coalesce(e.job -> 'arguments', '{}') as arguments,
        nullif(e.job -> 'tenant', '""') as tenant,
        e.job -> 'key' as key,
        e.job -> 'group' as group_name,
        case
          when jsonb_typeof(e.job) = 'object'
            then e.job - '{kind,arguments,tenant,key,group,headers}'::text[]
        end as options
      from jsonb_array_elements(jobs) e(job)
      offset 0) b
    group by b.kind
    having (
        select true from {schema}.subscription s
        where s.name = b.kind ->> 0 and jsonb_typeof(b.kind) = 'string' and s.source = 'enqueue'
          and s.deleted_at is null and not {schema}.is_own(s.name)) is null
      or count(*) > count(*) filter (
        -- This is what makes a job plain.
        where {schema}.is_name_or_absent(b.tenant, 255)
          and {schema}.is_name_or_absent(b.key, 1024)
          and coalesce(jsonb_typeof(b.group_name), 'null') in ('string', 'null')
          and ({schema}.is_short(b.arguments) or (
            select size.bytes <= s.data_bytes_max and not size.is_expanded
            from {schema}.json_size(b.arguments) size, {schema}.setting s))
          and (b.options = '{}' or
            -- Only `run_at`, `delay`, `priority` and `max_attempts` have a value other than null.
            jsonb_strip_nulls(b.options - '{run_at,delay,priority,max_attempts}'::text[]) = '{}'
            -- Besides them, only the options of unique jobs may be present, as null.
            and b.options - '{run_at,delay,priority,max_attempts,'
              'unique_by,unique_states,unique_for,debounce,debounce_max}'::text[] = '{}'
            -- The four have the right JSON types.
            and {schema}.is_name_or_absent(b.options -> 'run_at', 100)
            and {schema}.is_name_or_absent(b.options -> 'delay', 100)
            and {schema}.is_name_or_absent(b.options -> 'priority', 100)
            and coalesce(jsonb_typeof(b.options -> 'max_attempts'), 'null') in ('number', 'null')
            -- Their values are in range.
            and num_nonnulls(b.options ->> 'run_at', b.options ->> 'delay') < 2
            and coalesce(b.options ->> 'priority', 'normal') in ('high', 'normal', 'low', 'bulk')
            and coalesce((b.options ->> 'max_attempts')::integer, 1) between 1 and 1000
            and coalesce((b.options ->> 'delay')::interval, '0') between '0' and '366 days'
            and coalesce(
                (b.options ->> 'run_at')::timestamptz, at + (b.options ->> 'delay')::interval, at)
              between at - interval '100 years' and at + interval '100 years')));
exception when data_exception or sqlstate 'PR002' then
  return false;
end
$$;

-- Public API: enqueues an array of up to 10,000 jobs in order, all or none, and returns a row for
-- each in the same order. Each is an object with the arguments of `enqueue`, and optionally:
-- - `group`: The name of a group to join.
-- - `expires_at`, `expires_after`: The latest start, as a time or counted from when the job is due.
--   A job that has not started by then is discarded.
create or replace function {schema}.enqueue_many(jobs jsonb)
  returns table (batch_place integer, job_id bigint, result text)
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  at timestamptz := clock_timestamp();
  ids bigint[];
  results text[];
  -- The unique jobs that existed before.
  found_ids bigint[];
  has_groups boolean := jobs @? '$[*].group';
  is_due boolean;
  missing_kind_place integer;
  usual_kind {schema}.subscription;
begin
  if jsonb_typeof(jobs) is distinct from 'array' then
    perform {schema}.refuse('PR002', 'jobs', 'jobs: must be an array of objects');
  end if;
  if jsonb_array_length(jobs) > 10000 then
    perform {schema}.refuse('PR002', 'jobs',
      format('jobs: %s in one batch; the limit is 10000', jsonb_array_length(jobs)));
  end if;

  -- Enqueues the jobs one by one if there is only one, or if any is not plain.
  if jsonb_array_length(jobs) < 2 or not {schema}.are_plain_jobs(jobs, at) then
    -- Locks the groups before `enqueue` locks any unique key, to avoid a deadlock: a transaction
    -- that has added to a group before has that group's lock first too.
    if has_groups then
      perform {schema}.lock_group(g.tenant, g.name)
      from (
        select distinct coalesce(job ->> 'tenant', ''), job ->> 'group'
        from jsonb_array_elements(jobs) job
        where job ->> 'group' is not null
        order by 1, 2) g(tenant, name);
    end if;

    -- A negative position makes `refuse` speak of a job of the batch, and not of an event.
    select array_agg(e.job_id), array_agg(e.result),
      array_agg(e.job_id) filter (where e.result <> 'inserted')
    into ids, results, found_ids
    from jsonb_array_elements(jobs) with ordinality b(job, place)
    cross join lateral {schema}.enqueue_element(b.job, -b.place::integer) e;

    if has_groups then
      perform {schema}.join_groups(jobs, ids, coalesce(found_ids, '{}'));
    end if;

    return query select i.place::integer, i.id, i.outcome
      from unnest(ids, results) with ordinality i(id, outcome, place);
    return;
  end if;

  -- Most batches have one kind, which is then looked up once.
  select * into usual_kind from {schema}.subscription s
    where s.name = jobs -> 0 ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null;

  with batch as materialized (
    select e.place, nextval('{schema_in_literal}.job_id_seq') as id, s.id as subscription_id,
      coalesce((e.job ->> 'run_at')::timestamptz, at + (e.job ->> 'delay')::interval, at) as due_at,
      coalesce(array_position('{high,normal,low,bulk}'::text[], e.job ->> 'priority')::smallint,
        s.priority) as priority,
      coalesce((e.job ->> 'max_attempts')::integer - s.max_attempts, 0) as extra_attempts,
      coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'key' as key,
      coalesce(e.job -> 'arguments', '{}') as arguments,
      s.lane_on_failure is not null as is_ordered,
      nullif(nullif(e.job -> 'headers', 'null'), '{}') as headers,
      {schema}.lane_of(
        s.id, s.lane_by, coalesce(e.job ->> 'tenant', ''), e.job ->> 'key', false) as lane_id
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    -- Finds each job's kind. For a job of the usual kind, `limit 1` skips the lookup in the table.
    left join lateral (
      select usual_kind.* where usual_kind.name = e.job ->> 'kind'
      union all
      select * from {schema}.subscription s
      where s.name = e.job ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null
      limit 1) s on true
  ),

  {add_jobs(
    source => batch b where b.subscription_id is not null,
    id => b.id,
    subscription_id => b.subscription_id,
    origin => 'enqueue',
    priority => b.priority,
    tenant => b.tenant,
    created_at => at,
    due_at => b.due_at,
    arguments => b.arguments,
    headers => b.headers,
    idempotency_key => gen_random_uuid(),
    key => b.key,
    extra_attempts => b.extra_attempts,
    lane_id => b.lane_id,
    place => case when b.is_ordered then b.id end)}

  select array_agg(b.id), bool_or(b.due_at <= at),
    min(b.place) filter (where b.subscription_id is null)
  into ids, is_due, missing_kind_place
  from batch b;

  -- A kind was deleted after the check. The error undoes the insert of the other jobs.
  if missing_kind_place is not null then
    perform {schema}.refuse_kind(jobs -> (missing_kind_place - 1) ->> 'kind', -missing_kind_place);
  end if;

  if has_groups then
    perform {schema}.join_groups(jobs, ids, '{}');
  end if;

  if is_due and current_setting('postrider.wake', true) is distinct from 'off' then
    perform {schema}.wake_relay('enqueued');
  end if;

  return query select i.place::integer, i.id, 'inserted'
    from unnest(ids) with ordinality i(id, place);
end
$$;
