-- Tells the core which ended sessions a fleet does not need, and deletes the fleet's leases whose
-- session is gone.
--
-- A process owns a database of a fleet through one long session, and opens a further one each time
-- that the database wakes. These short sessions are recognized by ending before an earlier session
-- of the same name does. Only the last 1,000 of them are worth keeping.
--
-- Gives the CTE `surplus_sessions (id)`, and its helper `deleted_fleet_leases`.
deleted_fleet_leases as (
  delete from {schema}.fleet_lease l
  where not exists (select from {schema}.session o where o.id = l.session_id)
),

surplus_sessions as (
  select w.id
  from (
    -- `alive_until` is the latest end among the sessions that the process had opened by then.
    select o.id, o.ended_at,
      max(coalesce(o.ended_at, 'infinity'))
        over (partition by o.name order by o.started_at) as alive_until
    from {schema}.session o
    where o.version <> 'pull'
      and o.end_reason is distinct from 'lost'
      and exists (select from {schema}.fleet_lease)) w
  where w.ended_at < w.alive_until
  order by w.ended_at desc
  offset 1000
)
