-- Lists a worker's running jobs from its leases. $1 the session name. Uses the newest session with
-- that name, because a worker that misses a lease renewal opens a new one. Indexes:
-- lease_of_session, job_pkey. No row: the session does not exist.
select s.id, array(
  select unnest(coalesce((j.batch).ids, array[j.id])) from postrider_demo.lease l
  cross join unnest(l.job_ids) held(id)
  join postrider_demo.job j on j.id = held.id and j.lease_token = l.token and j.state = 'running'
  where l.session_id = s.id) as job_ids
from postrider_demo.session s where s.name = $1
order by s.started_at desc limit 1
