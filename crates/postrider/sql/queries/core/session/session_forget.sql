-- Deletes ended sessions without leases after two weeks, and the far more numerous pull sessions
-- after an hour. Registrations go as soon as alert_stalled no longer reads them. A database of a
-- fleet gets a session at each waking. Of those that lie within the session of a fleet's lease, the
-- last 1,000 are kept.
with unleased as (
  delete from {schema}.fleet_lease l
  where not exists (select from {schema}.session o where o.id = l.session_id)
),

woken as (
  select w.id
  from (
    select o.id, o.ended_at,
      max(coalesce(o.ended_at, 'infinity'))
        over (partition by o.name order by o.started_at) as alive_until
    from {schema}.session o
    where o.version <> 'pull'
      and o.end_reason is distinct from 'lost'
      and exists (select from {schema}.fleet_lease)) w
  where w.ended_at < w.alive_until
  order by w.ended_at desc offset 1000
),

unregistered as (
  delete from {schema}.registration r
  using {schema}.session o
  where o.id = r.session_id
    and o.ended_at < clock_timestamp() - (select t.alert_owed_age_max_s from {schema}.setting t)
      * interval '1 second'
)

delete from {schema}.session s
where s.ended_at < clock_timestamp() - case
    when s.id in (select w.id from woken w) then interval '1 hour'
    when s.version = 'pull' and s.id is distinct from s.worker_id then interval '1 hour'
    else interval '14 days'
  end
  and not exists (select from {schema}.lease l where l.session_id = s.id)
