-- The reasons against delivering an event to an endpoint, each null if it does not apply.
-- $1 endpoint, $2 event id.
-- Indexes: endpoint_pkey, event_by_id, fanout_pkey, job_history_of_endpoint.
-- No row: the endpoint or the event does not exist.
select e.seq, e.type, e.subject, t.exposure::text as exposure, e.tenant = n.tenant as is_its_tenant,
  exists (select from {schema}.endpoint_type m join {schema}.endpoint_glob g
    on g.tenant = n.tenant and g.glob = m.glob and g.endpoint_id = n.id where m.type = e.type) as is_its_type,
  n.subject_patterns is null or e.subject like any (n.subject_patterns) as is_its_subject,
  case when n.filter is not null then {schema}.filter_verdict(n.filter, jsonb_build_object(
    'id', e.id, 'type', e.type, 'tenant', e.tenant, 'subject', e.subject, 'key', e.key,
    'occurred_at', e.occurred_at, 'data', e.data, 'headers', coalesce(e.headers, '{}'))) end as filtered,
  f.fanned_out_at, e.occurred_at, n.created_at, n.disabled_at, n.disabled_reason,
  d.id as job_id, d.state
from {schema}.endpoint n
join {schema}.event e on e.id = $2
left join {schema}.event_type t on t.type = e.type
left join {schema}.fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
left join lateral (
  select w.id, w.state from (
    select j.id, j.state::text as state from {schema}.job j
    where j.event_seq = e.seq and j.key = n.id::text and j.lane_id = (
      select {schema}.lane_of(s.id, s.lane_by, n.tenant, n.id::text) from {schema}.subscription s
      where s.name = 'webhook.delivery' and s.deleted_at is null)
    union all
    select h.id, h.state::text from {schema}.job_history h
    where h.key = n.id::text and h.event_seq = e.seq) w
  order by w.id desc limit 1) d on true
where n.id = $1
limit 1
