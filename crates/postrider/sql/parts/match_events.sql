-- Decides which subscriptions get a job for which events: by tenant, by filter and by coalescing.
--
-- Subscriptions that select alike form one *audience*, which is matched once. A subscription with
-- lanes is always an audience of its own, because lane ids depend on the subscription.
--
-- Takes:
--   {events}      the CTEs of the part `read_events`
--   {candidates}
--
-- Gives the CTEs `audiences (id, subscription_ids)` and `lists`, and defines one more on the way.
-- `lists` has a row for each audience, lane and filter error, with these arrays:
--   seqs, times, tenants  the events that get a job, by seq
--   key_hashes            in a shared lane, the hash of each one's key
--   followers, leaders    the coalesced events, and for each the event whose job it shares
--
-- Index: subscription_pkey. `offset 0` keeps the planner from merging a subquery into the query
-- around it, and so forces one probe or one evaluation for each row.
audiences as materialized (
  select min(s.id) as id, array_agg(s.id) as subscription_ids,
    c.types, s.tenant, (array_agg(s.filter))[1] as filter, s.coalesces, s.lane_by,
    bool_or(s.batch_max is not null and s.lane_by is not null) as shares_lanes
  from (
    select c.subscription_id, array_agg(c.type order by c.type) as types
    from {candidates} c
    group by c.subscription_id) c
  cross join lateral (
    select s.id, s.tenant, s.filter, s.coalesces, s.lane_by, s.batch_max
    from {schema}.subscription s
    where s.id = c.subscription_id
    offset 0) s
  group by c.types, s.tenant, s.filter::text, s.coalesces, s.lane_by,
    case when s.lane_by is not null then s.id end
),

-- A row for each event and each audience of its type and tenant. `verdict` is null if the event
-- passes the filter, 'no' if it does not, and otherwise the filter's error.
matches as materialized (
  select e.seq, e.occurred_at, e.tenant, a.id as audience,
    case when a.coalesces then e.subject end as coalesced_subject,
    {schema}.lane_of(a.id, a.lane_by, e.tenant, e.key, a.shares_lanes) as lane_id,
    case when a.shares_lanes then {schema}.key_hash(a.id, e.tenant, e.key) end as key_hash,
    {filter_verdict(filter => a.filter, event => e)} as verdict
  from (
    select e.seq, e.occurred_at, e.id, e.type, e.tenant, e.subject, e.key, e.headers,
      -- Each filter gets a copy of the payload, so a large one is cut down to what they name.
      case when pg_column_size(e.data) <= 65536 then e.data
      else {schema}.data_for_filters(e.data, array(
        select c.filter from {candidates} c where c.type = e.type and c.filter is not null))
      end as data
    from {events} e
    offset 0) e
  join (select a.*, unnest(a.types) as type from audiences a) a on a.type = e.type
  where {serves_tenant(own => a.tenant, tenant => e.tenant)}
),

-- Drops the events that a filter rejected, and gathers the rest. An event's `leader` is the event
-- whose job delivers it. That is the event itself, unless the audience coalesces. Then it is the
-- latest event of this fan-out that has the same tenant and subject and was not rejected. Events
-- with a filter error coalesce only with each other. A follower goes into its leader's list.
lists as materialized (
  select m.audience, m.lane_id, m.verdict as filter_error,
    array_agg(m.seq) filter (where m.seq = m.leader) as seqs,
    array_agg(m.occurred_at) filter (where m.seq = m.leader) as times,
    array_agg(m.tenant::text) filter (where m.seq = m.leader) as tenants,
    array_agg(m.key_hash) filter (where m.key_hash is not null) as key_hashes,
    array_agg(m.seq) filter (where m.seq <> m.leader) as followers,
    array_agg(m.leader) filter (where m.seq <> m.leader) as leaders
  from (
    select m.seq, m.seq as leader, m.occurred_at, m.audience, m.tenant, m.key_hash,
      m.lane_id, m.verdict
    from matches m
    where m.coalesced_subject is null and m.verdict is distinct from 'no'

    union all

    -- `key_hash` is null here, because ordered subscriptions cannot coalesce.
    select m.seq, first_value(m.seq) over latest, m.occurred_at, m.audience, m.tenant, m.key_hash,
      first_value(m.lane_id) over latest, first_value(m.verdict) over latest
    from matches m
    where exists (select from audiences a where a.coalesces)
      and m.coalesced_subject is not null and m.verdict is distinct from 'no'
    window latest as (
      partition by m.audience, m.tenant, m.coalesced_subject, m.verdict is null
      order by m.seq desc)

    -- This one sort serves the grouping, and orders every array.
    order by audience, lane_id, verdict, seq) m
  group by m.audience, m.lane_id, m.verdict
)
