-- The events with a given subject among an endpoint's newest deliveries.
-- $1 endpoint, $2 its tenant, $3 subject, $4 before this event or null, $5 maximum deliveries to scan.
-- Indexes: job_of_endpoint, job_history_of_endpoint, event_is_one.
-- Always one row: the events, and the last event scanned if the limit was reached.
with stage as materialized (
  select d.id, {schema}.lane_of(d.id, d.lane_by, $2, $1::text, false) as lane_id from {schema}.subscription d
  where d.name = 'webhook.delivery' and d.deleted_at is null
), scanned as materialized (
  (select j.event_seq, j.event_occurred_at from {schema}.job j
  where j.lane_id = (select lane_id from stage) and j.key = $1::text and j.event_seq is not null
    and ($4 is null or j.event_seq < $4)
  order by j.event_seq desc limit $5)
  union all
  (select h.event_seq, h.event_occurred_at from {schema}.job_history h
  where h.key = $1::text and h.event_seq is not null and h.subscription_id = (select id from stage)
    and ($4 is null or h.event_seq < $4)
  order by h.event_seq desc limit $5)
  order by event_seq desc limit $5
)
select array(
    select s.event_seq from scanned s
    where $3 = (select e.subject from {schema}.event e
      where e.seq = s.event_seq and e.occurred_at = s.event_occurred_at)) as events,
  (select min(event_seq) from scanned having count(*) = $5) as scanned_to
