-- A lane's limit is enforced on its list of running jobs, so each running job must be on the list.
-- Comparing with the limit itself would be wrong just after it was lowered. The shared lane of a
-- stream has no limit and no list.
select j.event_seq, j.id, case when l.id is null or j.id <> all(l.running) then
  format('job %s of %s is running without counting towards its limit', j.id, s.name) end
from {jobs} j
join {schema}.subscription s on s.id = j.subscription_id
left join {schema}.lane l on l.id = j.lane_id
where j.state = 'running' and s.lane_by is not null and s.lanes_change_up_to is null
  and s.deleted_at is null and j.lane_id is not null
  and not (j.lane_id = s.id::bigint << 32 and s.id in (select t.subscription_id from {streams} t))
