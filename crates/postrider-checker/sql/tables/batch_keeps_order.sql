-- In a batched subscription, `head_runs_first` applies to each key, whose jobs are in the order of
-- their events, whichever lanes and rows hold them. Only one lease may have jobs of a key, and
-- several only if the subscription is pipelined, or has changed since the claim and so may have been.
--
-- The owner of a stream may have a key's jobs in several leases. After a refusal, the first returns
-- its jobs before the next does, so only the WAL shows whether one of them overtook.
with busy as materialized (
  select s.id, {is_pipelined} as is_pipelined, age(s.xmin) as age, r.last_seq,
    s.sink not in ('handler', 'pull') as has_sink
  from (
    select subscription_id, max(event_seq) as last_seq from {jobs} j
    where state = 'running' and place is not null group by subscription_id) r
  join {schema}.subscription s on s.id = r.subscription_id
  where s.batch_max is not null and s.lane_on_failure is not null and s.lanes_change_up_to is null
), jobs as materialized (
  select j.*, s.is_pipelined, s.has_sink, s.age, e.tenant as event_tenant, e.key as event_key
  from busy s
  join {jobs} j on j.subscription_id = s.id and j.event_seq <= s.last_seq
  join {schema}.event e on e.seq = j.event_seq and e.occurred_at = j.event_occurred_at
  -- An erasure replaces the key, and cancels the job.
  where j.place is not null and j.cancel_requested_at is null
), pairs as (
  select j.*, lag(j.id) over of_key as other, lag(j.lease_token) over of_key as other_token,
    lag(j.created_at) over of_key as other_created_at
  from jobs j where j.state = 'running' or j.origin = 'fanout' and j.due_at = j.created_at
  window of_key as (partition by j.subscription_id, j.event_tenant, j.event_key order by j.event_seq, j.id)
)
select j.event_seq, j.id, case
  when j.other_token = j.lease_token then case
    when not m.may_have_series then
      format('job %s is running together with job %s of its key', j.id, j.other) end
  when m.may_have_series and j.has_sink and (j.other_token is null or o.session_id = l.session_id)
    then null
  when j.other_token is not null then
    format('jobs %s and %s of one key are running under two leases', j.other, j.id)
  when j.other_created_at <= j.created_at then
    format('job %s is running before job %s of its key', j.id, j.other) end
from pairs j
left join {schema}.lease l on l.token = j.lease_token
left join {schema}.lease o on o.token = j.other_token
cross join lateral (select (j.is_pipelined or j.age < age(l.xmin)) is true as may_have_series) m
where j.state = 'running'
