-- Keys share the lanes of a batched subscription, so `head_runs_first` applies to each key. The jobs
-- of one lease run together.
with jobs as materialized (
  select j.*, e.tenant as event_tenant, e.key as event_key
  from (
    select j.lane_id, max(j.place) as place
    from {schema}.job j join {schema}.subscription s on s.id = j.subscription_id
    where j.state = 'running' and s.batch_max is not null and s.lane_on_failure is not null
      and s.lanes_change_up_to is null
    group by j.lane_id) l
  cross join lateral (select * from {jobs} j where j.lane_id = l.lane_id and j.place <= l.place offset 0) j
  join {schema}.event e on e.seq = j.event_seq and e.occurred_at = j.event_occurred_at
  -- An erasure replaces the key, and cancels the job.
  where j.cancel_requested_at is null
), pairs as (
  select j.*, lag(j.id) over of_key as other, lag(j.lease_token) over of_key as other_token,
    lag(j.created_at) over of_key as other_created_at
  from jobs j where j.state = 'running' or j.origin = 'fanout' and j.due_at = j.created_at
  window of_key as (partition by j.lane_id, j.event_tenant, j.event_key order by j.place, j.id)
)
select j.event_seq, j.id, case
  when j.other_token = j.lease_token then
    format('job %s is running together with job %s of its key', j.id, j.other)
  when j.other_token is not null or j.other_created_at <= j.created_at then
    format('job %s is running before job %s of its key', j.id, j.other) end
from pairs j
where j.state = 'running'
