-- Makes up the event that would end an open wait, so that a rehearsal of new code can go on past
-- that wait. The payload is that of a recent event of the same type and tenant, so that typed code
-- can read it, or else an empty object.
--
-- Parameters:
--   :id    bigint  the job
--   :name  text    of the wait
--
-- Indexes: a_step_is_stored_once, and event_is_one for the newest 10,000 events of a week.
--
-- No row: the wait is gone.
select jsonb_build_object(
  'id', gen_random_uuid(),
  'seq', 0,
  'type', awaited.type,
  'subject', s.subject,
  'key', s.subject,
  'tenant', s.tenant,
  'occurred_at', now(),
  'headers', '{}'::jsonb,
  'data', coalesce((
    select e.data
    from (
      select recent.type, recent.tenant, recent.data
      from {schema}.event recent
      where recent.occurred_at > now() - interval '7 days'
      order by recent.seq desc
      limit 10000) e
    where e.type = awaited.type and e.tenant = s.tenant and jsonb_typeof(e.data) <> 'null'
    limit 1), '{}'))::text as event
from {schema}.job_step s
-- A wait for several types lists them all in `type`. The event gets the first.
cross join split_part(s.type, ', ', 1) awaited(type)
where s.job_id = :id and s.name = :name
