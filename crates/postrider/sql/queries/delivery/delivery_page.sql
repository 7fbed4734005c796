-- Deliveries of an endpoint, those of the newest events first. $1 endpoint, $2 its tenant, $3 stored
-- states, null for any, $4 before this event, null for the newest, $5 maximum rows, $6 clock shift in
-- microseconds, $7 only these events, or null.
-- Indexes: job_of_endpoint, job_history_of_endpoint, job_attempt_of_job, event_is_one.
with stage as materialized (
  select d.id, {schema}.lane_of(d.id, d.lane_by, $2, $1::text, false) as lane_id from {schema}.subscription d
  where d.name = 'webhook.delivery' and d.deleted_at is null
), page as (
  (select j.id, j.event_seq, j.event_occurred_at, j.state, j.origin, j.attempt, j.due_at, j.started_at,
    null::timestamptz as finished_at, j.last_error, null::jsonb as report
  from {schema}.job j
  where j.lane_id = (select lane_id from stage) and j.key = $1::text and j.event_seq is not null
    -- The first condition spares a list of finished deliveries from scanning pending jobs.
    and ($3 is null or $3 && '{pending,running}') and ($3 is null or j.state::text = any($3)) and ($4 is null or j.event_seq < $4)
    and ($7 is null or j.event_seq = any($7))
  order by j.event_seq desc, j.id desc limit $5)
  union all
  (select h.id, h.event_seq, h.event_occurred_at, h.state, h.origin, h.attempt, null, h.started_at,
    h.finished_at, h.last_error, h.output
  -- One scan per state, so rare discarded jobs are not searched among the completed jobs.
  from unnest(coalesce($3, '{completed,discarded,cancelled}')) w(state)
  cross join lateral (
    select * from {schema}.job_history h
    where h.state = w.state::{schema}.job_state and h.key = $1::text and h.event_seq is not null
      and h.subscription_id = (select id from stage) and ($4 is null or h.event_seq < $4)
      and ($7 is null or h.event_seq = any($7))
    order by h.event_seq desc, h.id desc limit $5) h
  order by h.event_seq desc, h.id desc limit $5)
  order by event_seq desc, id desc limit $5
)
select p.id, p.event_seq, e.id as event_id, e.type as event_type, e.subject,
  case when p.state = 'pending' and p.due_at > now() + $6 * interval '1 microsecond'
    then case when p.attempt = 0 and p.last_error is null then 'scheduled' else 'retryable' end
    else p.state::text end as shown,
  p.origin::text as origin, p.attempt, p.due_at, p.started_at, p.finished_at, p.last_error,
  (r.report ->> 'status')::integer as status, (r.report ->> 'took_ms')::bigint as took_ms
from page p
cross join lateral (
  -- A failed delivery's report is stored with its last attempt.
  select coalesce(p.report, (
    select a.report from {schema}.job_attempt a where a.job_id = p.id and a.report is not null
    order by a.finished_at desc limit 1)) as report) r
left join lateral (
  select v.id, v.type, v.subject from {schema}.event_at(p.event_seq, p.event_occurred_at) v) e on true
order by p.event_seq desc, p.id desc
