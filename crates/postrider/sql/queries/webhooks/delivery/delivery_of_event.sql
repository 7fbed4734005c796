-- Lists an event's newest delivery to each endpoint of its tenant that subscribes to its type.
--
-- Parameters:
--   :seq          bigint
--   :occurred_at  timestamptz
--   :limit        bigint       the maximum number of endpoints
--
-- Indexes: event_is_one, a_glob_matches_a_type_once, an_endpoint_has_a_glob_once, endpoint_pkey,
-- job_history_of_endpoint, job_due_in_lane. No row: no endpoint subscribes to the type.
--
-- `stage` is the subscription whose jobs are the deliveries. Their key is their endpoint's id.
with stage as materialized (
  select s.id, s.lane_by
  from {schema}.subscription s
  where s.name = 'webhook.delivery' and s.deleted_at is null
)

select n.id, n.url, n.disabled_at is not null as is_disabled, delivery.id as job_id, delivery.state
from {schema}.event e
join lateral (
  select distinct n.id, n.url, n.disabled_at
  from {schema}.endpoint_type matching
  join {schema}.endpoint_glob g on g.tenant = e.tenant and g.glob = matching.glob
  join {schema}.endpoint n on n.id = g.endpoint_id
  where matching.type = e.type
  order by n.id desc limit :limit
) n on true
left join lateral (
  select w.id, w.state
  from (
    select j.id, j.state::text as state
    from {schema}.job j
    where j.event_seq = e.seq
      and j.key = n.id::text
      and j.lane_id = (
        select {schema}.lane_of(s.id, s.lane_by, e.tenant, n.id::text, is_batched => false)
        from stage s
      )
    union all
    select h.id, h.state::text
    from {schema}.job_history h
    where h.key = n.id::text
      and h.event_seq = e.seq
      and h.subscription_id = (select id from stage)
  ) w
  order by w.id desc limit 1
) delivery on true
where e.seq = :seq and e.occurred_at = :occurred_at
order by n.id desc
