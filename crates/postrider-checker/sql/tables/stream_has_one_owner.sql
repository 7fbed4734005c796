-- The order of a stream lives in its owner's memory. So once the owner may start jobs, no other
-- session runs any.
select j.event_seq, j.id, case when l.session_id <> t.session_id then
  format('job %s of %s is running in a session that does not own its stream', j.id, s.name) end
from {schema}.stream t
join {schema}.subscription s on s.id = t.subscription_id
join {schema}.job j on j.subscription_id = t.subscription_id and j.state = 'running'
join {schema}.lease l on l.token = j.lease_token
join {schema}.session o on o.id = t.session_id
where t.cleared_on is not null and o.ended_at is null
