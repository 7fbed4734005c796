-- Reads the progress of the jobs in an event's trail. `shown` is the displayed state.
--
-- Parameters:
--   :job_ids  bigint[]
--
-- Indexes: the primary keys of job and job_history. No row for a job that was deleted.
select j.id, j.attempt, j.started_at, j.finished_at,
  case when s.shown not in ('scheduled', 'completed') then j.last_error end as last_error,
  s.shown, ({reason_of(job => j)})::text as reason
from (select distinct unnest(:job_ids) as id) w
cross join lateral {find_job(id => w.id)} j
cross join lateral (select {shown_state(job => j)} as shown) s
