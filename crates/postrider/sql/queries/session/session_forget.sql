-- Deletes ended sessions without leases after two weeks, and the far more numerous pull sessions
-- after an hour. Registrations go as soon as alert_stalled no longer reads them.
with unregistered as (
  delete from {schema}.registration r using {schema}.session o
  where o.id = r.session_id and o.ended_at < clock_timestamp()
    - (select t.alert_owed_age_max_s from {schema}.setting t) * interval '1 second'
)
delete from {schema}.session s
where s.ended_at < clock_timestamp() - case when s.version = 'pull' and s.id is distinct from s.worker_id
    then interval '1 hour' else interval '14 days' end
  and not exists (select from {schema}.lease l where l.session_id = s.id)
