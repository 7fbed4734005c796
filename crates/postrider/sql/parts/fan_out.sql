-- Creates the jobs of some events for every kind of subscription, and records that it did.
--
-- Takes:
--   {taken}     the events, as rows with `seq` and `occurred_at`, which this statement has deleted
--               from `owed` or `fanout_failure`
--   {deferred} = (select null::bigint as seq where false)  events left for later, for the summary
--
-- Gives CTEs, of which the last is `summary`: the row of the part `fanout_summary`.
--
-- Indexes: subscription_pkey, the primary key of event_default.
{read_events(chosen => {taken})},

{match_events(events => events, candidates => candidates)},

-- Gives each subscription the lists of its audience, which `match_events` explains, and draws an id
-- for each job. Ids are drawn here, so that the `fanout` rows need no join with the jobs, and after
-- the sort, so that they rise with the events. `size` is the most jobs that may share one row of
-- `job`, as a batch.
numbered as materialized (
  select l.*,
    array(select nextval('{schema_in_literal}.job_id_seq') from (select unnest(l.seqs)) e) as ids
  from (
    select l.*, s.id as subscription_id, s.priority, s.lane_on_failure is not null as in_order,
      {now} as at,
      case
        when s.batch_max is null then 1
        -- Retention deletes an event of the default partition once no row of `job` names it, and a
        -- batch's row names only its first event. So no batch is made beside such events.
        when exists (
          select from {schema}.event_default e
          where e.seq between (select min(seq) from {taken}) and (select max(seq) from {taken}))
          then 1
        else s.batch_max
      end as size
    from lists l
    join (select a.id, unnest(a.subscription_ids) as subscription_id from audiences a) a
      on a.id = l.audience
    cross join lateral (
      select s.id, s.priority, s.batch_max, s.lane_on_failure
      from {schema}.subscription s
      where s.id = a.subscription_id
      offset 0) s
    order by s.id, l.seqs[1]) l
),

-- Inserts a row for each slice of a list, from the position `first` to `last`.
inserted as (
  {insert_jobs(
    id => n.ids[first],
    subscription_id => n.subscription_id,
    origin => 'fanout',
    priority => n.priority,
    tenant => n.tenants[first],
    created_at => n.at,
    event_seq => n.seqs[first],
    event_occurred_at => n.times[first],
    lane_id => n.lane_id,
    place => case when n.in_order then n.seqs[first] end,
    key_hashes => n.key_hashes[first:last],
    batch_size => nullif(last - first + 1, 1),
    batch => case when last > first then
      (n.ids[first:last], n.seqs[first:last], n.times[first:last])::{schema}.job_batch end,
    source => numbered n
      cross join lateral (
        -- The ids of a batch must span less than `size`, which is at most 1,000, because lookups
        -- seek a job's batch only that far below its id. Other sessions draw ids too, so a slice
        -- may have fewer jobs. `width_bucket` finds its end by binary search.
        with recursive slice (first, last) as (
          select 0, 0
          union all
          select last + 1, greatest(last + 1, width_bucket(n.ids[last + 1] + n.size - 1, n.ids))
          from slice
          where last < cardinality(n.ids))
        select * from slice where first > 0) slice
      where n.filter_error is null)}
),

called as (
  {call_lanes(jobs => (select * from numbered where filter_error is null), due_at => j.at)}
),

-- A row for each event and each subscription that gets it. A coalesced event has its leader's job;
-- for any other, `leader` is null.
deliveries as not materialized (
  select unnest(n.seqs) as seq, null::bigint as leader, unnest(n.ids) as job_id, n.subscription_id
  from numbered n
  union all
  select f.seq, f.leader, n.ids[array_position(n.seqs, f.leader)], n.subscription_id
  from numbered n
  cross join unnest(n.followers, n.leaders) f(seq, leader)
),

failed_filters as (
  {discard_filter_errors(
    id => n.ids[nth],
    subscription_id => n.subscription_id,
    origin => 'fanout',
    priority => n.priority,
    tenant => n.tenants[nth],
    event_seq => n.seqs[nth],
    event_occurred_at => n.times[nth],
    at => n.at,
    error => n.filter_error,
    source => numbered n
      cross join lateral (select generate_subscripts(n.ids, 1) as nth) e
      where n.filter_error is not null)}
  returning subscription_id, last_error
),

-- Writes a `fanout` row for each event, also for one that nobody gets. Its primary key rejects a
-- second fan-out of the event. `coalesced_into` is null unless the event was coalesced somewhere.
-- Then it parallels `job_ids`, with the leader's seq, or null where the job is the event's own.
recorded as (
  insert into {schema}.fanout (
    seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids, coalesced_into)
  select d.seq, min(d.occurred_at), (select {now}), (select version from {schema}.routing),
    coalesce(array_agg(d.subscription_id) filter (where d.job_id is not null), '{}'),
    coalesce(array_agg(d.job_id) filter (where d.job_id is not null), '{}'),
    case when bool_or(true) filter (where d.leader is not null) then
      array_agg(d.leader)
        filter (where (select bool_or(a.coalesces) from audiences a) and d.job_id is not null)
    end
  from (
    select d.seq, null as occurred_at, d.job_id, d.leader, d.subscription_id from deliveries d
    union all
    select t.seq, t.occurred_at, null, null, null from {taken} t
    -- Sorts, because hashing the arrays of 1,000 events would spill to disk.
    order by seq) d
  group by d.seq
),

summary as (
  {fanout_summary(
    taken => {taken},
    deferred => {deferred},
    events => events,
    types => types,
    candidates => candidates,
    jobs => (
      select coalesce(sum(cardinality(n.ids)), 0) from numbered n where n.filter_error is null),
    filter_errors => (
      select jsonb_object_agg(f.subscription_id, left(f.last_error, 200))
      from (select distinct on (subscription_id) * from failed_filters limit 10) f))}
)
