-- Lists a page of an endpoint's deliveries, those of the newest events first.
--
-- Parameters:
--   :endpoint_id  bigint
--   :tenant       text      the endpoint's tenant
--   :states       text[]    only these stored states, or null for all
--   :was_tried    boolean   narrows the unfinished deliveries to those that are not due yet, and
--                           that were tried (true) or were not (false); null for all
--   :before       bigint    only events with a lower seq, or null for all
--   :limit        bigint
--   :seqs         bigint[]  only these events, or null for all
--
-- Indexes: job_of_endpoint, job_history_of_endpoint, job_attempt_of_job, event_is_one.
--
-- The CTE `stage` has the `id` of the deliveries' subscription, and the endpoint's `lane_id`.
with {endpoint_lane(endpoint_id => :endpoint_id, tenant => :tenant)},

-- The newest of the unfinished and the finished deliveries.
page as (
  (
    select j.id, j.event_seq, j.event_occurred_at, j.state, j.origin, j.attempt, j.due_at,
      j.started_at, null::timestamptz as finished_at, j.last_error, null::jsonb as report
    from {schema}.job j
    where j.lane_id = (select lane_id from stage)
      and j.key = :endpoint_id::text
      and j.event_seq is not null
      -- Skips the scan of unfinished jobs if only finished states are asked for.
      and (:states is null or :states && '{pending,running}')
      and (:states is null or j.state::text = any(:states))
      and (:was_tried is null
        or j.due_at > {now} and :was_tried = (j.attempt > 0 or j.last_error is not null))
      and (:before is null or j.event_seq < :before)
      and (:seqs is null or j.event_seq = any(:seqs))
    order by j.event_seq desc, j.id desc limit :limit
  )

  union all

  (
    select h.id, h.event_seq, h.event_occurred_at, h.state, h.origin, h.attempt, null, h.started_at,
      h.finished_at, h.last_error, h.output
    -- Scans each state separately, so that rare discarded jobs are not searched among the completed
    -- jobs.
    from unnest(coalesce(:states, '{completed,discarded,cancelled}')) w(state)
    cross join lateral (
      select *
      from {schema}.job_history h
      where h.state = w.state::{schema}.job_state
        and h.key = :endpoint_id::text
        and h.event_seq is not null
        and h.subscription_id = (select id from stage)
        and (:before is null or h.event_seq < :before)
        and (:seqs is null or h.event_seq = any(:seqs))
      order by h.event_seq desc, h.id desc limit :limit
    ) h
    order by h.event_seq desc, h.id desc limit :limit
  )
  order by event_seq desc, id desc limit :limit
)

select p.id, p.event_seq, e.id as event_id, e.type as event_type, e.subject,
  case
    when p.state = 'pending' and p.due_at > {now}
      then case when p.attempt = 0 and p.last_error is null then 'scheduled' else 'retryable' end
    else p.state::text
  end as shown,
  p.origin::text as origin, p.attempt, p.due_at, p.started_at, p.finished_at, p.last_error,
  (latest.report ->> 'status')::integer as status,
  (latest.report ->> 'took_ms')::bigint as took_ms
from page p
cross join lateral (
  -- A completed delivery has its report as its output. That of a failed one is in its last attempt.
  select coalesce(
    p.report,
    (
      select a.report
      from {schema}.job_attempt a
      where a.job_id = p.id and a.report is not null
      order by a.finished_at desc limit 1
    )
  ) as report
) latest
left join lateral (
  select v.id, v.type, v.subject
  from {schema}.event_at(p.event_seq, p.event_occurred_at) v
) e on true
order by p.event_seq desc, p.id desc
