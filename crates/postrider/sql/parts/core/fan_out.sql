-- Creates the jobs of some events for every kind of subscription, and records that it did. It
-- follows the part `read_events`.
--
-- Starting a plan costs as much as running it for dozens of events, and each of its nodes counts,
-- whether it is needed or not. So what only some subscriptions need is in `fan_out.sql`.
--
-- Takes:
--   {chosen}                   what `read_events` got
--   {taken}                    the rows of `events` that this statement deletes from `owed` or
--                              `fanout_failure`
--   {deferred} = '{}'::bigint[]  the seqs of the events that are left for later, for the summary
--   {session} = null::uuid     a session that owns streams
--   {streams} = null::integer[]  those of them whose jobs it would take
--   {rooms} = null::integer[]  the most jobs that it would take of each
--   {last_tokens} = null::bigint[]  the latest lease that it has received of each
--   {keys_away} = null::bigint[]  the lanes of the keys of which it wants no jobs
--
-- Gives CTEs, of which the last is `summary`: the row of the part `fanout_summary`.

-- An *audience* is the subscriptions that take all events of the same types and tenant. It is named
-- after one of them.
audiences as materialized (
  select min(c.subscription_id) as id, c.types, c.tenant, array_agg(c.subscription_id) as members
  from (
    select c.subscription_id, c.tenant, array_agg(c.type) as types
    from candidates c
    where not c.selects
    group by c.subscription_id, c.tenant) c
  group by c.types, c.tenant
),

-- The events of each subscription, in their order, with the `ids` of their jobs. An audience's
-- events are gathered once, so a further member costs little more than its ids. Those are drawn
-- here, so that the `fanout` rows need no join with the jobs. `select_events` explains the last two
-- columns.
lists as materialized (
  select m.subscription_id,
    array(select nextval('{schema_in_literal}.job_id_seq') from (select unnest(m.seqs)) e) as ids,
    m.seqs, m.times, m.tenants, m.keys, null::bigint[] as leaders, null::text as filter_error
  from (
    select unnest(a.members) as subscription_id, l.*
    from (
      select e.audience, array_agg(e.seq) as seqs, array_agg(e.occurred_at) as times,
        array_agg(e.tenant) as tenants, array_agg(e.key) as keys
      from (
        select a.id as audience, e.seq, e.occurred_at, e.tenant, e.key
        from {taken} e
        join (select a.id, a.tenant, unnest(a.types) as type from audiences a) a on a.type = e.type
        where {serves_tenant(own => a.tenant, tenant => e.tenant)}
        order by a.id, e.seq) e
      group by e.audience) l
    join audiences a on a.id = l.audience
    order by 1) m

  union all

  select *
  from {schema}.select_events(
    array(select distinct c.subscription_id from candidates c where c.selects),
    array(select e.seq from {taken} e order by e.seq),
    array(select e.occurred_at from {taken} e order by e.seq), {now})
  where exists (select from candidates c where c.selects)
),

-- The lists whose jobs are to be inserted, with the settings of their subscriptions.
wanted as not materialized (
  select l.*, s.*
  from lists l
  cross join lateral (
    select s.priority, s.batch_max, s.lane_by, s.lane_on_failure is not null as in_order
    from {schema}.subscription s
    where s.id = l.subscription_id
    offset 0) s
  where l.leaders is null and l.filter_error is null
),

inserted as (
  {insert_jobs(
    source => (
      select w.subscription_id, w.priority, w.lane_by, w.in_order, unnest(w.ids) as id,
        unnest(w.seqs) as seq, unnest(w.times) as occurred_at, unnest(w.tenants) as tenant,
        unnest(w.keys) as key
      from wanted w
      where w.batch_max is null) d,
    id => d.id,
    subscription_id => d.subscription_id,
    origin => 'fanout',
    priority => d.priority,
    tenant => d.tenant,
    created_at => (select {now}),
    event_seq => d.seq,
    event_occurred_at => d.occurred_at,
    lane_id => {schema}.lane_of(d.subscription_id, d.lane_by, d.tenant, d.key),
    place => case when d.in_order then d.seq end)}
  returning job.subscription_id, job.lane_id, job.due_at
),

called as (
  {call_lanes(jobs => inserted)}
),

-- The number of jobs of each batched subscription, and whether they have started.
batched as materialized (
  select cardinality(w.ids) as jobs,
    {schema}.insert_batches(
      w.subscription_id, w.priority, w.batch_max, w.in_order, w.ids, w.seqs, w.times, w.tenants,
      w.keys, {now},
      case
        when cardinality(w.ids) <= ({rooms})[array_position({streams}, w.subscription_id)]
          then {session}
      end,
      ({last_tokens})[array_position({streams}, w.subscription_id)], {keys_away}) as has_started
  from wanted w
  where w.batch_max is not null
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
    case when count(d.leader) > 0 then
      array_agg(d.leader)
        filter (where (select bool_or(c.selects) from candidates c) and d.job_id is not null)
    end
  from (
    select unnest(l.seqs) as seq, null::timestamptz as occurred_at, unnest(l.ids) as job_id,
      unnest(l.leaders) as leader, l.subscription_id
    from lists l
    union all
    select t.seq, t.occurred_at, null, null, null from {taken} t
    -- Sorts, because hashing the arrays of 1,000 events would spill to disk.
    order by seq) d
  group by d.seq
),

summary as (
  {fanout_summary(chosen => {chosen}, taken => {taken}, deferred => {deferred})}
)
