-- Claims find a lane's jobs only if it has a turn or a wake-up, or gets a turn when a lease ends.
select null::bigint, j.id, case when l.turn_at is null and l.held is null and c.lane_id is null then
  format('job %s of %s waits in a lane that will never be served', j.id, s.name) end
from (
  select subscription_id, lane_id, min(id) as id from {schema}.job where lane_id is not null
  group by subscription_id, lane_id having bool_and(state = 'pending') and min(due_at) < {deadline}) j
join {schema}.subscription s on s.id = j.subscription_id
left join {schema}.lane l on l.id = j.lane_id
left join (
  select lane_id from {schema}.lane_call
  union
  select unnest(lane_ids) from {schema}.lease) c on c.lane_id = j.lane_id
where s.lane_by is not null and s.lanes_change_up_to is null and s.deleted_at is null
  and coalesce(l.served_at < {deadline}, true)
