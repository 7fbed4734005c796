-- Reads why each of the attempts that `job_attempts` lists has ended.
--
-- Parameters:
--   :id        bigint  the job
--   :rows_max  bigint
--
-- Index: job_attempt_of_job. No row: no attempt is logged.
select a.started_at, a.finished_at, ({reason_of_attempt(attempt => a)})::text as reason
from {schema}.job_attempt a
where a.job_id = :id
order by a.finished_at desc, a.attempt desc
limit :rows_max
