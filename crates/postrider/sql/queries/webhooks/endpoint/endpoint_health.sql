-- Reads an endpoint's failures, the number of its waiting deliveries, and when the first of them
-- may start. That time is null if none waits, or if only an operator can let them start.
--
-- Parameters:
--   :id         bigint
--   :count_max  bigint  a count above this means that more may be waiting
--
-- Indexes: endpoint_pkey, lane_pkey, job_due_in_lane. No row: no such endpoint.
select n.failures, backlog.waiting,
  case
    when backlog.waiting > 0 and s.paused_at is null and q.paused_at is null
      -- The first job must be due, the lane's hold over, and its rate must allow a start.
      then nullif(greatest(backlog.due_at, l.held_until, l.token_at), 'infinity')
  end as next_attempt_at
from {schema}.endpoint n
left join {schema}.subscription s on s.name = 'webhook.delivery' and s.deleted_at is null
left join {schema}.queue q on q.name = s.queue collate "C"
cross join lateral (
  select {schema}.lane_of(s.id, s.lane_by, n.tenant, n.id::text, is_batched => false) as id
  offset 0
) own_lane
left join lateral (select * from {schema}.lane l where l.id = own_lane.id limit 1) l on true
cross join lateral (
  select count(*) as waiting, min(j.due_at) as due_at
  -- Reads one range of job_due_in_lane for each priority. That index requires `place is null`.
  from generate_series(1, 4) p(priority)
  cross join lateral (
    select j.due_at
    from {schema}.job j
    where j.lane_id = own_lane.id
      and j.place is null
      and j.priority = p.priority
      and j.state = 'pending'
    order by j.due_at, j.id limit :count_max + 1
  ) j
) backlog
where n.id = :id
