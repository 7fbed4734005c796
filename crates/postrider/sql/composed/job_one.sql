-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/job_one.sql
--   job/job_page.sql

-- One job, first half. $1 clock shift in microseconds, $2 id.
-- Indexes: the primary keys of job and job_history. No row: there is none, or it is forgotten.
with stored as (
  select j.id, j.event_seq, j.event_occurred_at, j.state, j.due_at, j.started_at,
    null::timestamptz as finished_at, j.created_at, j.subscription_id, j.attempt, j.extra_attempts,
    j.origin, j.priority, j.tenant, j.last_error, null::jsonb as output, j.cancel_requested_at,
    (select l.session_id from "postrider".lease l where l.token = j.lease_token) as session_id,
    j.arguments, j.key, j.tick_at, j.batch
  from "postrider".job j where j.id = (select "postrider".unfinished_row_of($2))
  union all
  select h.id, h.event_seq, h.event_occurred_at, h.state, null, h.started_at, h.finished_at,
    h.created_at, h.subscription_id, h.attempt, h.extra_attempts, h.origin, h.priority, h.tenant,
    h.last_error, h.output, null, h.session_id, h.arguments, h.key, h.tick_at, h.batch
  from "postrider".job_history h where h.id = (select "postrider".row_of($2))
), page as (
  select $2 as id, coalesce(m.event_seq, j.event_seq) as event_seq, coalesce(m.tenant, j.tenant) as tenant,
    coalesce(m.event_occurred_at, j.event_occurred_at) as event_occurred_at, j.state, j.due_at, j.started_at,
    j.finished_at, j.created_at, j.subscription_id, j.attempt, j.extra_attempts, j.origin, j.priority,
    j.last_error, j.output, j.cancel_requested_at, j.session_id, j.arguments, j.key, j.tick_at
  from stored j left join "postrider".members(j.batch) m on m.id = $2
)
-- Jobs, second half: the displayed columns. `shown` refines the state by the due time.
select p.id, p.state::text as state,
  case when p.state <> 'pending' or p.due_at <= now() + $1 * interval '1 microsecond' then p.state::text
       -- A job that is snoozed until the deadline of a sleep or wait has got past its earlier failures.
       when (select true from "postrider".job_step x where x.job_id = p.id and x.finished_at is null
         and x.due_at between now() + $1 * interval '1 microsecond' and p.due_at + interval '1 second' limit 1) then 'scheduled'
       -- An unreached attempt leaves an error without being counted.
       when p.attempt = 0 and p.last_error is null then 'scheduled' else 'retryable' end as shown,
  s.name as subscription, s.deleted_at is not null as subscription_deleted, s.queue,
  p.origin::text as origin, p.tenant, p.priority, p.attempt,
  least(s.max_attempts::bigint + p.extra_attempts, 2147483647)::integer as attempts_max, p.created_at, p.due_at, p.started_at,
  p.finished_at, p.cancel_requested_at, p.event_seq, p.event_occurred_at, e.id as event_id,
  e.type as event_type, e.subject, p.last_error, p.output, p.arguments, p.key, p.tick_at, coalesce(o.name, p.session_id::text) as worker
from page p
join "postrider".subscription s on s.id = p.subscription_id
left join "postrider".session o on o.id = p.session_id
left join lateral (
  select v.id, v.type, v.subject from "postrider".event_at(p.event_seq, p.event_occurred_at) v) e on true
order by p.id desc
