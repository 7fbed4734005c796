-- Deletes ended sessions without leases after two weeks, and the far more numerous pull sessions
-- after an hour.
delete from {schema}.session s
where s.ended_at < clock_timestamp() - case s.version when 'pull' then interval '1 hour' else interval '14 days' end
  and not exists (select from {schema}.lease l where l.session_id = s.id)
