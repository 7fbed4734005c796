-- Lists jobs with the columns that are displayed, newest first.
--
-- Takes:
--   {jobs}  a table with the columns of `find_job`
--
-- Gives a query.
select p.id, p.state::text as state,
  {shown_state(job => p)} as shown,
  s.name as subscription,
  s.deleted_at is not null as subscription_deleted,
  s.queue, p.origin::text as origin, p.tenant, p.priority, p.attempt,
  least(s.max_attempts::bigint + p.extra_attempts, 2147483647)::integer as attempts_max,
  p.created_at, p.due_at, p.started_at, p.finished_at, p.cancel_requested_at, p.event_seq,
  p.event_occurred_at, e.id as event_id, e.type as event_type, e.subject, p.last_error, p.output,
  p.arguments, p.key, p.tick_at,
  ({reason_of(job => p)})::text as reason,
  coalesce(o.name, p.session_id::text) as worker
from {jobs} p
join {schema}.subscription s on s.id = p.subscription_id
left join {schema}.session o on o.id = p.session_id
left join lateral (
  select v.id, v.type, v.subject
  from {schema}.event_at(p.event_seq, p.event_occurred_at) v) e on true
order by p.id desc
