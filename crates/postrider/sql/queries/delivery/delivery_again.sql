-- Redelivers a range of matching events to an endpoint. The caller holds the routing lock in share
-- mode, because retention assumes that no unfinished job appears for an old event while it runs.
-- $1 endpoint, $2 recorded since, $3 after this event, $4 maximum events to scan, $5 'missing' (no
-- pending or completed delivery), 'discarded' (missing, with a discarded delivery) or 'all', $6
-- whether to count only, $7 delay of the first delivery and $8 interval between deliveries in
-- microseconds, $9 clock shift in microseconds, $10 a single event or null.
-- Indexes: event_is_one, job_history_of_endpoint, job_due_in_lane.
-- Always one row: the number of events scanned, the last of them, and the number sent.
with stage as materialized (
  select d.id, n.id as endpoint_id, n.tenant, n.subject_patterns, n.filter, d.priority,
    {schema}.lane_of(d.id, d.lane_by, n.tenant, n.id::text) as lane_id
  from {schema}.endpoint n, {schema}.subscription d
  where n.id = $1 and n.disabled_at is null and d.name = 'webhook.delivery' and d.deleted_at is null
), scanned as materialized (
  select e.seq, e.occurred_at, e.tenant, e.type, e.subject,
    e.headers -> 'postrider-erased' is not null as is_erased
  from {schema}.event e
  where e.seq > $3 and e.occurred_at >= $2 and ($10 is null or e.seq = $10)
  order by e.seq limit $4
), known as materialized (
  select j.event_seq, true as stands from {schema}.job j
  where j.lane_id = (select lane_id from stage) and j.key = $1::text
  union all
  select h.event_seq, h.state = 'completed' from {schema}.job_history h
  where h.key = $1::text and h.event_seq is not null
    and h.event_seq between (select min(seq) from scanned) and (select max(seq) from scanned)
    and h.subscription_id = (select id from stage)
), wanted as materialized (
  select l.seq, l.occurred_at, s.*, row_number() over (order by l.seq) - 1 as place
  from scanned l join stage s on s.tenant = l.tenant and not l.is_erased
  join {schema}.event_type t on t.type = l.type and t.exposure = 'external'
  where exists (
      select from {schema}.endpoint_type m join {schema}.endpoint_glob g
        on g.tenant = s.tenant and g.glob = m.glob and g.endpoint_id = s.endpoint_id
      where m.type = l.type)
    and (s.subject_patterns is null or l.subject like any (s.subject_patterns))
    and case $5 when 'all' then true when 'missing' then
        not exists (select from known k where k.event_seq = l.seq and k.stands)
      else not exists (select from known k where k.event_seq = l.seq and k.stands)
        and exists (select from known k where k.event_seq = l.seq) end
    and (s.filter is null or (
      select {schema}.filter_verdict(s.filter, jsonb_build_object('id', e.id, 'type', e.type,
        'tenant', e.tenant, 'subject', e.subject, 'key', e.key, 'occurred_at', e.occurred_at,
        'data', e.data, 'headers', coalesce(e.headers, '{}'))) is null
      from {schema}.event e where e.seq = l.seq and e.occurred_at = l.occurred_at))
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
select (select count(*) from scanned) as looked_at, (select max(seq) from scanned) as last_seq,
  (select count(*) from wanted) as meant
