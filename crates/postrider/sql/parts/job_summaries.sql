-- Lists jobs with the columns that are displayed, newest first. `shown` refines the state 'pending'
-- by the due time: a job that is not due is 'scheduled' or 'retryable'.
--
-- Takes:
--   {jobs}  a table with the columns of `page` in `job_list`
--
-- Gives a query.
select p.id, p.state::text as state,
  case
    when p.state <> 'pending' or p.due_at <= {now} then p.state::text
    -- A job that is snoozed until the deadline of a sleep or wait has got past its earlier
    -- failures.
    when (
      select true
      from {schema}.job_step x
      where x.job_id = p.id
        and x.finished_at is null
        and x.due_at between {now} and p.due_at + interval '1 second'
      limit 1)
      then 'scheduled'
    -- Checks the error too, because an attempt that did not reach its receiver leaves an error
    -- without being counted.
    when p.attempt = 0 and p.last_error is null then 'scheduled'
    else 'retryable'
  end as shown,
  s.name as subscription,
  s.deleted_at is not null as subscription_deleted,
  s.queue, p.origin::text as origin, p.tenant, p.priority, p.attempt,
  least(s.max_attempts::bigint + p.extra_attempts, 2147483647)::integer as attempts_max,
  p.created_at, p.due_at, p.started_at, p.finished_at, p.cancel_requested_at, p.event_seq,
  p.event_occurred_at, e.id as event_id, e.type as event_type, e.subject, p.last_error, p.output,
  p.arguments, p.key, p.tick_at,
  coalesce(o.name, p.session_id::text) as worker
from {jobs} p
join {schema}.subscription s on s.id = p.subscription_id
left join {schema}.session o on o.id = p.session_id
left join lateral (
  select v.id, v.type, v.subject
  from {schema}.event_at(p.event_seq, p.event_occurred_at) v) e on true
order by p.id desc
