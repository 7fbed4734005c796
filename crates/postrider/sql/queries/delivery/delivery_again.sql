-- Redelivers a range of matching events to an endpoint. The caller holds the routing lock in share
-- mode, because retention assumes that no unfinished job appears for an old event while it runs.
-- $1 endpoint, $2 recorded since, $3 after this event, $4 maximum events to scan, $5 'missing' (no
-- pending or completed delivery), 'discarded' (missing, with a discarded delivery) or 'all', $6
-- whether to count only, $7 delay of the first delivery and $8 interval between deliveries in
-- microseconds, $9 clock shift in microseconds, $10 a single event or null.
-- Indexes: event_is_one, an_event_is_fanned_out_once, job_history_of_endpoint, job_of_endpoint.
-- Always one row: the number of events scanned, the last of them, the number sent, and the number of
-- those whose completed delivery, if they had one, may have expired.
with stage as materialized (
  -- As in a replay, live deliveries go first.
  select d.id, n.tenant, n.subject_patterns, n.filter,
    case when $10 is null then 4 else d.priority end as priority,
    {schema}.lane_of(d.id, d.lane_by, n.tenant, n.id::text, false) as lane_id,
    array(select m.type from {schema}.endpoint_glob g
      join {schema}.endpoint_type m on m.glob = g.glob
      join {schema}.event_type t on t.type = m.type and t.exposure = 'external'
      where g.endpoint_id = n.id) as types
  from {schema}.endpoint n, {schema}.subscription d
  where n.id = $1 and n.disabled_at is null and d.name = 'webhook.delivery' and d.deleted_at is null
), scanned as materialized (
  select count(*) as events, min(e.seq) as first_seq, max(e.seq) as last_seq, min(e.occurred_at) as since,
    max(e.occurred_at) + interval '1 microsecond' as until
  from (select e.seq, e.occurred_at from {schema}.event e
    where e.seq > $3 and e.occurred_at >= $2 and ($10 is null or e.seq = $10)
    order by e.seq limit $4) e
), wanted as materialized (
  select e.seq, e.occurred_at, s.id, s.priority, s.tenant, s.lane_id, row_number() over (order by e.seq) - 1 as place,
    $5 <> 'all' and greatest(e.fanned_out_at, h.ended_at) < now() + $9 * interval '1 microsecond'
      - (select t.completed_retention from {schema}.setting t) as is_unverified
  from stage s cross join scanned r
  cross join lateral (
    select * from {schema}.past_events(r.first_seq - 1, r.last_seq, r.since, r.until, s.types, s.tenant, s.filter) p
    where s.subject_patterns is null or p.subject like any (s.subject_patterns) offset 0) e
  cross join lateral (
    select bool_or(h.state = 'completed') as is_delivered, max(h.finished_at) as ended_at
    from {schema}.job_history h where h.key = $1::text and h.event_seq = e.seq and h.subscription_id = s.id) h
  where e.verdict is null and ($5 = 'all' or not coalesce(h.is_delivered, $5 = 'discarded') and (
    select true from {schema}.job j where j.lane_id = s.lane_id and j.event_seq = e.seq and j.key = $1::text
    order by j.event_seq, j.id limit 1) is null)
), jobs as (
  insert into {schema}.job (event_seq, event_occurred_at, due_at, created_at, subscription_id, origin,
    priority, tenant, key, lane_id)
  select w.seq, w.occurred_at, now() + ($9 + $7 + w.place * $8) * interval '1 microsecond',
    now() + $9 * interval '1 microsecond', w.id, 'redeliver', w.priority, w.tenant, $1::text, w.lane_id
  from wanted w where not $6
  returning due_at, lane_id, subscription_id
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select j.subscription_id, j.lane_id, min(j.due_at) from jobs j group by j.subscription_id, j.lane_id
)
select r.events as looked_at, r.last_seq, (select count(*) from wanted) as meant,
  (select count(*) from wanted where is_unverified) as unverified
from scanned r
