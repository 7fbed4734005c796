-- A running job is listed in a lease, through which it is rescued once the session has expired.
select j.event_seq, j.id, case
  when l.token is null or j.id <> all(l.job_ids) then
    format('job %s is running without a lease, so it cannot be rescued', j.id)
  when least(o.ended_at, o.expires_at) < {deadline} then
    format('job %s was not rescued from the dead process %s', j.id, o.name) end
from {jobs} j
left join {schema}.lease l on l.token = j.lease_token
left join {schema}.session o on o.id = l.session_id
where j.state = 'running'
