-- `enqueue_many`: enqueues a batch of jobs with a few statements.
--
-- One scan validates the batch and one statement writes it. A batch with a unique, expiring or
-- invalid job goes through `enqueue` job by job, which locks the keys in order and reports the
-- first error.

-- Returns whether `enqueue` would accept and insert every job of a batch. In doubt, returns false.
create or replace function {schema}.are_plain_jobs(jobs jsonb, at timestamptz) returns boolean
  language plpgsql as $$
begin
  -- The jobs of a batch mostly share their headers, so each value is checked once.
  if jobs @? '$[*].headers' then
    perform {schema}.check_headers(h.headers, null)
    from (select distinct e.job -> 'headers' from jsonb_array_elements(jobs) e(job)) h(headers)
    where h.headers <> 'null' and not {schema}.is_trace_only(h.headers);
  end if;

  return not exists (
    select from (
      select e.job -> 'kind' as kind, coalesce(e.job -> 'arguments', '{}') as arguments,
        nullif(e.job -> 'tenant', '""') as tenant, e.job -> 'key' as key,
        e.job -> 'group' as group_name, case when jsonb_typeof(e.job) = 'object'
          then e.job - '{kind,arguments,tenant,key,group,headers}'::text[] end as options
      from jsonb_array_elements(jobs) e(job) offset 0) b
    group by b.kind
    having (
        select true from {schema}.subscription s
        where s.name = b.kind ->> 0 and jsonb_typeof(b.kind) = 'string' and s.source = 'enqueue'
          and s.deleted_at is null and not {schema}.is_own(s.name)) is null
      or count(*) > count(*) filter (
        where {schema}.is_name_or_absent(b.tenant, 255) and {schema}.is_name_or_absent(b.key, 1024)
        and coalesce(jsonb_typeof(b.group_name), 'null') in ('string', 'null')
        and ({schema}.is_short(b.arguments) or (
          select z.bytes <= s.data_bytes_max and not z.is_expanded
          from {schema}.json_size(b.arguments) z, {schema}.setting s))
        and (b.options = '{}' or
          jsonb_strip_nulls(b.options - '{run_at,delay,priority,max_attempts}'::text[]) = '{}'
          and b.options
            - '{run_at,delay,priority,max_attempts,unique_by,unique_states,unique_for,debounce,debounce_max}'::text[] = '{}'
          and {schema}.is_name_or_absent(b.options -> 'run_at', 100)
          and {schema}.is_name_or_absent(b.options -> 'delay', 100)
          and {schema}.is_name_or_absent(b.options -> 'priority', 100)
          and coalesce(jsonb_typeof(b.options -> 'max_attempts'), 'null') in ('number', 'null')
          and num_nonnulls(b.options ->> 'run_at', b.options ->> 'delay') < 2
          and coalesce(b.options ->> 'priority', 'normal') in ('high', 'normal', 'low', 'bulk')
          and coalesce((b.options ->> 'max_attempts')::integer, 1) between 1 and 1000
          and coalesce((b.options ->> 'delay')::interval, '0') between '0' and '366 days'
          and coalesce((b.options ->> 'run_at')::timestamptz,
            at + (b.options ->> 'delay')::interval, at)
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
  found_ids bigint[];
  has_groups boolean := jobs @? '$[*].group';
  is_due boolean;
  kind_missing integer;
  usual {schema}.subscription;
begin
  if jsonb_typeof(jobs) is distinct from 'array' then
    perform {schema}.refuse('PR002', 'jobs', 'jobs: must be an array of objects');
  end if;
  if jsonb_array_length(jobs) > 10000 then
    perform {schema}.refuse('PR002', 'jobs',
      format('jobs: %s in one batch; the limit is 10000', jsonb_array_length(jobs)));
  end if;

  if jsonb_array_length(jobs) < 2 or not {schema}.are_plain_jobs(jobs, at) then
    -- Groups before unique keys, as in a transaction that has added to the group before.
    if has_groups then
      perform {schema}.hold_group(g.tenant, g.name) from (
        select distinct coalesce(job ->> 'tenant', ''), job ->> 'group'
        from jsonb_array_elements(jobs) job
        where job ->> 'group' is not null order by 1, 2) g(tenant, name);
    end if;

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
  select * into usual from {schema}.subscription s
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
      {schema}.lane_of(s.id, s.lane_by, coalesce(e.job ->> 'tenant', ''), e.job ->> 'key',
        false) as lane_id
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    left join lateral (
      select usual.* where usual.name = e.job ->> 'kind'
      union all
      select * from {schema}.subscription s
      where s.name = e.job ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null limit 1) s
        on true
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
    into ids, is_due, kind_missing from batch b;

  -- The kind was deleted after the check.
  if kind_missing is not null then
    perform {schema}.refuse_kind(jobs -> (kind_missing - 1) ->> 'kind', -kind_missing);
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
