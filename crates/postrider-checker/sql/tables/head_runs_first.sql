-- An ordered delivery runs only with its predecessors. A predecessor that was committed late or
-- retried by an operator does not count. Nor does one that has run: when it fails, its prefetched
-- successors are returned a moment later.
select j.event_seq, j.id, (
  select format('job %s is running before job %s of its key', j.id, o.id) from {schema}.job o
  where o.lane_id = j.lane_id and o.place < j.place and o.lease_token is distinct from j.lease_token
    and (o.state = 'running' or o.origin = 'fanout' and o.created_at <= j.created_at
      and o.due_at = o.created_at)
  order by o.place limit 1)
from {schema}.job j
join {schema}.subscription s on s.id = j.subscription_id
where j.state = 'running' and j.place is not null
  and s.lane_on_failure is not null and s.lanes_change_up_to is null and {batch_max} is null
