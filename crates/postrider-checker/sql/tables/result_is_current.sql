-- A session that lost a job has ended, so it cannot have completed the job afterwards.
select h.event_seq, h.id, case when h.session_id = a.session_id then
  format('session %s completed job %s after losing its lease', a.session_id, h.id) end
from {schema}.job_attempt a
cross join lateral (
  select * from {history} h
  where h.id = a.job_id and h.row_id between a.job_id - 999 and a.job_id and h.state = 'completed' limit 1) h
where a.outcome = 'lost' and a.job_id > {after_job}
