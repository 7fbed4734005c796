-- The steps of a fan-out that are functions, so that they have plans of their own: reading the
-- events, keeping the order of keys, filtering and coalescing, and inserting batches. The fan-out
-- itself is `queries/core/fanout/fanout_owed.sql`, which locks some owed rows, with the part
-- `fan_out`.
--
-- Events are passed as parallel arrays of their seqs and times, which together are their primary
-- key.

-- Returns the columns that a fan-out needs of each event. `first_at` and `last_at` are the earliest
-- and latest of `times`. The function is volatile, so that it takes a new snapshot: an older one
-- would not see the rows of a partition that retention has just replaced by a copy.
create or replace function {schema}.event_keys(
  seqs bigint[], times timestamptz[], first_at timestamptz, last_at timestamptz)
  returns table (seq bigint, occurred_at timestamptz, type text, tenant text, key text)
  language plpgsql strict rows 200 set plan_cache_mode = force_generic_plan as $$
begin
  return query
    select e.seq, e.occurred_at, e.type, e.tenant::text, e.key::text
    from ({events_in(seqs => seqs, times => times, first_at => first_at, last_at => last_at)}) e;
end
$$;

-- Finds those of a fan-out's locked events that must wait. Two relays could otherwise commit a
-- key's later event first. An event whose type goes to an ordered subscription has one of three
-- fates:
--
-- - It is *deferred*, and stays owed, while an earlier owed event of its key is not locked here.
-- - It is set *behind* while the fan-out of an earlier event of its key is failing. It gets a row
--   in `fanout_failure`, where scans do not meet it, until `fanout_behind.sql` takes it.
-- - Otherwise it is taken, like every other event.
--
-- `seqs` ascend, and `checkpoint` is the relay's; see `relay_checkpoint`. Returns the seqs of the
-- deferred events, and of those set behind. Null, like an empty array, means that there are none.
--
-- Indexes: owed_pkey from the watermark, fanout_failure_pkey and fanout_failure_of_key.
create or replace function {schema}.keep_order(
  seqs bigint[], times timestamptz[], checkpoint bigint[],
  out deferred bigint[], out behind bigint[])
  language plpgsql strict set plan_cache_mode = force_generic_plan as $$
declare
  last_seq constant bigint := seqs[cardinality(seqs)];
  -- Owed events that are not locked here are sought below this seq. It is the first locked seq if
  -- the locked ones are consecutive, because no other event can then lie between them.
  others_below constant bigint :=
    case when last_seq - seqs[1] < cardinality(seqs) then seqs[1] else last_seq end;
begin
  -- Returns early, without reading any event, if no earlier event is owed and none is failing.
  -- `min` is null if `fanout_failure` is empty, which `is not true` counts as none.
  if not exists ({earlier_owed(seqs => seqs, below => others_below, checkpoint => checkpoint)})
      and ((select min(f.seq) from {schema}.fanout_failure f) < last_seq) is not true then
    return;
  end if;

  with {ordered_types},

  -- The locked events whose order matters.
  ordered as materialized (
    select e.seq, e.occurred_at, e.type, e.tenant::text as tenant, e.key::text as key
    from {schema}.scattered_events(seqs, times) e
    where e.type in (select type from ordered_types)
  ),

  -- For each key, the first such event that is owed but not locked here.
  first_unlocked_of_key as materialized (
    select e.tenant::text as tenant, e.key::text as key, min(e.seq) as seq
    from (
      select array_agg(o.seq) as seqs, array_agg(o.occurred_at) as times
      from ({earlier_owed(seqs => seqs, below => others_below, checkpoint => checkpoint)}) o) o
    cross join {schema}.scattered_events(o.seqs, o.times) e
    where e.type in (select type from ordered_types)
    group by 1, 2
  ),

  -- The locked events that come after an unlocked one of their key. `is_next` is true while all
  -- events of the key so far are locked here. One sort serves all keys, whatever the planner
  -- expects of their number.
  overtaking as materialized (
    select k.seq
    from (
      select k.seq, k.is_locked,
        bool_and(k.is_locked) over (partition by k.tenant, k.key order by k.seq) as is_next
      from (
        select k.tenant, k.key, k.seq, true as is_locked from ordered k
        union all
        select u.tenant, u.key, u.seq, false from first_unlocked_of_key u
      ) k
    ) k
    where k.is_locked and not k.is_next
  ),

  set_behind as (
    insert into {schema}.fanout_failure as n (
      seq, occurred_at, tenant, key, type, retry_at, is_behind, last_error)
    select k.seq, k.occurred_at, k.tenant, k.key, k.type, 'infinity', true,
      format('waits for event %s (same key)', f.seq)
    from ordered k
    cross join lateral ({earlier_failure(event => k, types => ordered_types)}) f
    where k.seq not in (select seq from overtaking)
    returning n.seq
  )

  select array(select seq from overtaking), array(select seq from set_behind) into deferred, behind;
end
$$;

-- Decides which events get a job from subscriptions that filter or coalesce. `event_seqs` ascend,
-- and `at` is the time of the fan-out.
--
-- If a subscription coalesces, the latest event of a tenant and subject is the *leader*, whose job
-- also delivers the earlier ones. Events with a filter error coalesce only with each other.
--
-- Returns rows of parallel arrays, as the CTE `lists` of the part `fan_out` has them. `ids` are the
-- ids of the jobs. A subscription may have three rows:
--
-- - The events whose jobs the caller must insert.
-- - With `filter_error`: the events on which its filter failed, whose jobs this function has
--   already stored. `filter_error` is one of the errors, or, to keep the result short, an empty
--   text for all but ten subscriptions.
-- - With `leaders`: the events that get no job of their own. For each, `leaders` has the seq of its
--   leader, and `ids` the leader's job.
create or replace function {schema}.select_events(
  subscriptions integer[], event_seqs bigint[], event_times timestamptz[], at timestamptz)
  returns table (subscription_id integer, ids bigint[], seqs bigint[], times timestamptz[],
    tenants text[], keys text[], leaders bigint[], filter_error text)
  language plpgsql rows 3 set plan_cache_mode = force_generic_plan as $$
#variable_conflict use_column
declare
  first_at timestamptz;
  last_at timestamptz;
begin
  select min(t), max(t) into first_at, last_at from unnest(event_times) t;

  return query
    with events as materialized (
      {events_in(
        seqs => event_seqs, times => event_times, first_at => first_at, last_at => last_at)}
    ),

    -- Groups the subscriptions to a type that have the same tenant, filter and coalescing, so that
    -- each group is matched once. A jsonpath cannot be compared, so filters are grouped as text.
    -- `is true` makes the `in` a hashed test instead of a join.
    audiences as materialized (
      select r.type, s.tenant, (array_agg(s.filter))[1] as filter, s.coalesces,
        array_agg(s.id) as subscription_ids
      from {schema}.route r
      join {schema}.subscription s on s.id = r.subscription_id
      where r.type = any(array(select distinct type from events))
        and (r.subscription_id in (select unnest(subscriptions))) is true
      group by r.type, s.tenant, s.filter::text, s.coalesces
    ),

    -- `verdict` is null if the event passes the filter, 'no' if it does not, and otherwise the
    -- error. `offset 0` keeps the planner from cutting a payload down again for each audience.
    matches as materialized (
      select e.seq, e.occurred_at, e.tenant::text as tenant, e.key::text as key, a.subscription_ids,
        case when a.coalesces then e.subject::text end as coalesced_subject,
        {filter_verdict(filter => a.filter, event => e)} as verdict
      from (
        select e.seq, e.occurred_at, e.id, e.type, e.tenant, e.subject, e.key, e.headers,
          -- Each filter gets a copy of the payload, so a large payload is cut down to the members
          -- that the filters name.
          case
            when pg_column_size(e.data) <= 65536 then e.data
            else {schema}.data_for_filters(e.data, array(
              select a.filter from audiences a where a.type = e.type and a.filter is not null))
          end as data
        from events e
        offset 0) e
      join audiences a on a.type = e.type
      where {serves_tenant(own => a.tenant, tenant => e.tenant)}
    ),

    -- A row for each pair of an event and a subscription whose filter has not rejected it.
    passed as not materialized (
      select m.*, unnest(m.subscription_ids) as subscription_id
      from matches m
      where m.verdict is distinct from 'no'
    ),

    -- Ids are drawn after the sort, so that they rise with the events.
    jobs as materialized (
      select j.*, nextval('{schema_in_literal}.job_id_seq') as job_id
      from (
        select p.subscription_id, p.seq, p.occurred_at, p.tenant, p.key, p.verdict as error,
          null::bigint[] as coalesced_seqs
        from passed p
        where p.coalesced_subject is null

        union all

        -- One job for each subject, with the columns of its latest event, which is the leader.
        -- `coalesced_seqs` are the subject's other events.
        select p.subscription_id,
          max(p.seq),
          (array_agg(p.occurred_at order by p.seq desc))[1],
          p.tenant,
          (array_agg(p.key order by p.seq desc))[1],
          (array_agg(p.verdict order by p.seq desc))[1],
          array_remove(array_agg(p.seq), max(p.seq))
        from passed p
        where p.coalesced_subject is not null
        group by p.subscription_id, p.tenant, p.coalesced_subject, p.verdict is null

        order by subscription_id, seq) j
    ),

    -- The jobs whose filter failed. The part `store_filter_errors` below adds the CTEs that store
    -- them, and needs these columns.
    unjudged as materialized (
      select j.*, s.priority, s.lane_on_failure
      from jobs j
      cross join lateral (
        select * from {schema}.subscription s where s.id = j.subscription_id offset 0) s
      where j.error is not null
    ),

    {store_filter_errors(jobs => unjudged, origin => 'fanout', at => at)}

    -- The rows of the jobs to insert, and of the filter errors.
    select j.subscription_id, array_agg(j.job_id), array_agg(j.seq), array_agg(j.occurred_at),
      array_agg(j.tenant), array_agg(j.key), null::bigint[],
      case
        when not j.has_failed then null
        when j.subscription_id in (select distinct u.subscription_id from unjudged u limit 10)
          then left((array_agg(j.error))[1], 200)
        else ''
      end
    from (
      select j.*, j.error is not null as has_failed from jobs j
      order by j.subscription_id, has_failed, j.seq) j
    group by j.subscription_id, j.has_failed

    union all

    -- The rows with `leaders`.
    select c.subscription_id, array_agg(c.job_id), array_agg(c.seq), null, null, null,
      array_agg(c.leader), null
    from (
      select j.subscription_id, j.job_id, j.seq as leader, unnest(j.coalesced_seqs) as seq
      from jobs j
      where j.coalesced_seqs is not null) c
    group by c.subscription_id;
end
$$;

-- Inserts a fan-out's jobs for a batched subscription, as rows of up to `size` jobs. The arrays
-- have an entry for each job, and `ids` ascend.
--
-- `session` is null, or the owner of the subscription's stream. The function then tries to lease
-- the jobs to that owner at once, which saves a claim; `lease_to_owner` in `order/streams.sql`
-- explains `last_token` and `keys_away`. Returns true if the jobs were leased, and false if they
-- are pending.
create or replace function {schema}.insert_batches(
  subscription integer, job_priority smallint, size integer, in_order boolean,
  ids bigint[], seqs bigint[], times timestamptz[], tenants text[], keys text[], at timestamptz,
  session uuid, last_token bigint, keys_away bigint[]) returns boolean
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  lane constant bigint := case when in_order then {schema}.shared_lane(subscription) end;
  key_lanes bigint[];
  token bigint;

  -- For each row to insert, the positions of its first and last job in the arrays.
  firsts integer[];
  lasts integer[];
  position_reached integer := 0;
begin
  -- Retention deletes an event of the default partition once no row of `job` names it, and a
  -- batch's row names only its first event. So if that partition has an event in this range of
  -- seqs, each job gets a row of its own.
  if exists (
      select from {schema}.event_default e
      where e.seq between seqs[1] and seqs[cardinality(seqs)]) then
    size := 1;
  end if;

  -- Cuts the jobs into rows. The ids of a row must span less than `size`, which is at most 1,000,
  -- because lookups seek a job's batch only that far below its id. Other sessions draw ids too, so
  -- a row may have fewer jobs: with the size 3, the ids 1, 2, 5, 6 and 7 give the rows (1, 2) and
  -- (5, 6, 7). `width_bucket(x, ids)` is the position of the last id up to `x`.
  while position_reached < cardinality(ids) loop
    firsts := firsts || position_reached + 1;
    position_reached := width_bucket(ids[position_reached + 1] + size - 1, ids);
    lasts := lasts || position_reached;
  end loop;

  if in_order then
    key_lanes := array(
      select {schema}.lane_of(subscription, 'key', e.tenant, e.key)
      from (select unnest(tenants) as tenant, unnest(keys) as key) e);
  end if;

  if session is not null then
    token := {schema}.lease_to_owner(
      session, subscription, last_token, keys_away, ids, key_lanes, at);
  end if;

  {insert_jobs(
    source => (select unnest(firsts) as first, unnest(lasts) as last) slice,
    id => ids[first],
    subscription_id => subscription,
    origin => 'fanout',
    priority => job_priority,
    tenant => tenants[first],
    created_at => at,
    event_seq => seqs[first],
    event_occurred_at => times[first],
    lane_id => lane,
    place => case when in_order then seqs[first] end,
    state => case when token is null then 'pending' else 'running' end::{schema}.job_state,
    attempt => (token is not null)::integer,
    lease_token => token,
    started_at => case when token is not null then at end,
    key_lanes => key_lanes[first:last],
    batch_size => nullif(last - first + 1, 1),
    batch => case when last > first then
      (ids[first:last], seqs[first:last], times[first:last])::{schema}.job_batch end)};

  if token is null and in_order then
    {wake_lanes(jobs => (select subscription as subscription_id, lane as lane_id), due_at => at)};
  end if;

  return token is not null;
end
$$;
