-- Deletes old sessions and their registrations.
--
-- An ended session without leases is kept for two weeks. Two kinds are far more numerous, and are
-- kept for only an hour: the sessions of pulls, and most of those in a database of a fleet.
with
-- Gives the CTE `surplus_sessions`: the ended sessions that a fleet does not need.
{surplus_fleet_sessions},

-- Deletes registrations as soon as `alert_stalled` no longer reads them.
unregistered as (
  delete from {schema}.registration r
  using {schema}.session o
  where o.id = r.session_id
    and o.ended_at < clock_timestamp()
      - (select t.alert_owed_age_max_s from {schema}.setting t) * interval '1 second'
)

delete from {schema}.session s
where s.ended_at < clock_timestamp() - case
    when s.id in (select w.id from surplus_sessions w) then interval '1 hour'
    when s.version = 'pull' and s.id is distinct from s.worker_id then interval '1 hour'
    else interval '14 days'
  end
  and not exists (select from {schema}.lease l where l.session_id = s.id)
