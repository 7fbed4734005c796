-- Finds the events with a given subject among an endpoint's newest deliveries.
--
-- Parameters:
--   :endpoint_id  bigint
--   :tenant       text    the endpoint's tenant
--   :subject      text
--   :before       bigint  only events with a lower seq, or null for all
--   :scan_max     bigint  the maximum number of deliveries to scan
--
-- Indexes: job_of_endpoint, job_history_of_endpoint, event_is_one.
-- Always one row: the seqs of the `events`, and `scanned_to`. That is the lowest seq that was
-- scanned if the scan reached its limit, and otherwise null.
--
-- The CTE `stage` has the `id` of the deliveries' subscription, and the endpoint's `lane_id`.
with {endpoint_lane(endpoint_id => :endpoint_id, tenant => :tenant)},

scanned as materialized (
  (
    select j.event_seq, j.event_occurred_at
    from {schema}.job j
    where j.lane_id = (select lane_id from stage)
      and j.key = :endpoint_id::text
      and j.event_seq is not null
      and (:before is null or j.event_seq < :before)
    order by j.event_seq desc limit :scan_max
  )

  union all

  (
    select h.event_seq, h.event_occurred_at
    from {schema}.job_history h
    where h.key = :endpoint_id::text
      and h.event_seq is not null
      and h.subscription_id = (select id from stage)
      and (:before is null or h.event_seq < :before)
    order by h.event_seq desc limit :scan_max
  )
  order by event_seq desc limit :scan_max
)

select
  array(
    select s.event_seq
    from scanned s
    where :subject = (
      select e.subject
      from {schema}.event e
      where e.seq = s.event_seq and e.occurred_at = s.event_occurred_at
    )
  ) as events,
  (select min(event_seq) from scanned having count(*) = :scan_max) as scanned_to
