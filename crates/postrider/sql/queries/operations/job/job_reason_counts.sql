-- Counts the newest discarded and cancelled jobs by the reason of their end.
--
-- Parameters:
--   :jobs_max  bigint  the most jobs to read
--
-- Index: the primary key of job_discarded, backwards. No row for a reason without jobs.
select newest.reason::text, count(*) as jobs
from (
  select {reason_of(job => h)} as reason
  from {schema}.job_discarded h
  order by h.id desc
  limit (select :jobs_max)) newest
group by newest.reason
