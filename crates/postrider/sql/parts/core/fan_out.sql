-- Creates the jobs of some events, for every kind of subscription, and writes the events' `fanout`
-- rows. It comes after the part `read_events`, whose CTE `candidates` it reads.
--
-- The jobs of a subscription pass through the statement as a *list*: one row with parallel arrays,
-- which have an element for each event.
--
-- Starting a plan costs as much as running it for dozens of events, and each of its nodes counts,
-- whether it is needed or not. So the work that only some subscriptions need is left to functions:
-- `select_events` filters and coalesces, and `insert_batches` makes batches.
--
-- Takes:
--   {chosen}                     the events that `read_events` was given
--   {taken}                      the rows of the CTE `events` to fan out; the statement deletes
--                                them from `owed` or `fanout_failure`
--   {deferred} = '{}'::bigint[]  the seqs of the events that are left for later, for the summary
--
-- The other arguments let the owner of streams get their new jobs already leased, without a claim:
--   {session} = null::uuid          the owner's session
--   {streams} = null::integer[]     the streams whose jobs it would take
--   {rooms} = null::integer[]       for each, the most jobs that it would take
--   {last_tokens} = null::bigint[]  for each, the latest lease that it has received
--   {keys_away} = null::bigint[]    the lanes of the keys of which it wants no jobs
--
-- Gives CTEs, of which the last is `summary`: the row of the part `fanout_summary`.

-- Groups the subscriptions that neither filter nor coalesce (`not selects`). An *audience* is the
-- subscriptions with the same types and tenant, which therefore get the same events. Its id is the
-- lowest id of its members.
audiences as materialized (
  select min(c.subscription_id) as id, c.types, c.tenant, array_agg(c.subscription_id) as members
  from (
    select c.subscription_id, c.tenant, array_agg(c.type) as types
    from candidates c
    where not c.selects
    group by c.subscription_id, c.tenant) c
  group by c.types, c.tenant
),

-- The list of each subscription: its events in their order, and the `ids` of their jobs. The ids
-- are drawn here, so that the `fanout` rows need no join with the inserted jobs.
lists as materialized (
  -- The members of audiences. An audience's events are gathered once, so a further member costs
  -- little more than its ids.
  select member.subscription_id,
    array(
      select nextval('{schema_in_literal}.job_id_seq')
      from (select unnest(member.seqs)) each_event) as ids,
    member.seqs, member.times, member.tenants, member.keys,
    null::bigint[] as leaders,
    null::text as filter_error
  from (
    select unnest(a.members) as subscription_id, gathered.*
    from (
      select matched.audience,
        array_agg(matched.seq) as seqs,
        array_agg(matched.occurred_at) as times,
        array_agg(matched.tenant) as tenants,
        array_agg(matched.key) as keys
      from (
        select a.id as audience, e.seq, e.occurred_at, e.tenant, e.key
        from {taken} e
        join (select a.id, a.tenant, unnest(a.types) as type from audiences a) a on a.type = e.type
        where {serves_tenant(own => a.tenant, tenant => e.tenant)}
        order by a.id, e.seq) matched
      group by matched.audience) gathered
    join audiences a on a.id = gathered.audience
    order by 1) member

  union all

  -- The subscriptions that filter or coalesce. Each may have two further lists, for which no job is
  -- inserted below. One has a `filter_error`, and `select_events` has stored its jobs. The other
  -- has `leaders`: each of its events shares the job of a later event, its *leader*.
  select *
  from {schema}.select_events(
    array(select distinct c.subscription_id from candidates c where c.selects),
    array(select e.seq from {taken} e order by e.seq),
    array(select e.occurred_at from {taken} e order by e.seq),
    {now})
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

-- For the subscriptions without batches, inserts a row for each job.
inserted as (
  {insert_jobs(
    source => (
      select w.subscription_id, w.priority, w.lane_by, w.in_order,
        unnest(w.ids) as id,
        unnest(w.seqs) as seq,
        unnest(w.times) as occurred_at,
        unnest(w.tenants) as tenant,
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

lanes_woken as (
  {wake_lanes(jobs => inserted)}
),

-- For the subscriptions with batches, inserts those. Yields the number of jobs of each list, and
-- whether they have started, which only the jobs of a stream can.
batched as materialized (
  select cardinality(w.ids) as jobs,
    {schema}.insert_batches(
      w.subscription_id, w.priority, w.batch_max, w.in_order,
      w.ids, w.seqs, w.times, w.tenants, w.keys,
      {now},
      -- The session to lease the jobs to: the stream's owner, if it has room for all of them.
      case
        when cardinality(w.ids) <= ({rooms})[array_position({streams}, w.subscription_id)]
          then {session}
      end,
      ({last_tokens})[array_position({streams}, w.subscription_id)],
      {keys_away}) as has_started
  from wanted w
  where w.batch_max is not null
),

-- Writes a `fanout` row for each event, also for one that nobody gets. Its primary key rejects a
-- second fan-out of the event.
recorded as (
  insert into {schema}.fanout (
    seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids, coalesced_into)
  select d.seq, min(d.occurred_at), (select {now}), (select version from {schema}.routing),
    coalesce(array_agg(d.subscription_id) filter (where d.job_id is not null), '{}'),
    coalesce(array_agg(d.job_id) filter (where d.job_id is not null), '{}'),
    -- `coalesced_into` is null unless some subscription has coalesced the event. Then it has an
    -- element for each of `job_ids`: the leader's seq, or null where the job is the event's own.
    -- The subquery saves building that array when no subscription filters or coalesces.
    case when count(d.leader) > 0 then
      array_agg(d.leader)
        filter (where (select bool_or(c.selects) from candidates c) and d.job_id is not null)
    end
  from (
    -- A row for each job of an event.
    select unnest(l.seqs) as seq, null::timestamptz as occurred_at, unnest(l.ids) as job_id,
      unnest(l.leaders) as leader, l.subscription_id
    from lists l
    union all
    -- A row for the event itself, which brings its time.
    select t.seq, t.occurred_at, null, null, null from {taken} t
    -- Sorts, because hashing the arrays of 1,000 events would spill to disk.
    order by seq) d
  group by d.seq
),

summary as (
  {fanout_summary(chosen => {chosen}, taken => {taken}, deferred => {deferred})}
)
