-- Makes up the event that would end an open wait. Its payload is that of a recent event of the same
-- type and tenant, so that typed code can read it, or else an empty object.
--
-- Parameters:
--   :id    bigint  the job
--   :name  text    of the wait
--
-- Indexes: a_step_is_stored_once, and event_is_one for the newest 10,000 events of a week.
--
-- No row: the wait is gone.
select jsonb_build_object(
  'id', gen_random_uuid(), 'seq', 0, 'type', t.type, 'subject', s.subject, 'key', s.subject,
  'tenant', s.tenant, 'occurred_at', now(), 'headers', '{}'::jsonb,
  'data', coalesce((
    select e.data
    from (
      select n.type, n.tenant, n.data from {schema}.event n
      where n.occurred_at > now() - interval '7 days' order by n.seq desc limit 10000) e
    where e.type = t.type and e.tenant = s.tenant and jsonb_typeof(e.data) <> 'null'
    limit 1), '{}'))::text as event
from {schema}.job_step s
cross join split_part(s.type, ', ', 1) t(type)
where s.job_id = :id and s.name = :name
