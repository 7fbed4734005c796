-- The entries of a log are numbered from 1, without a hole.
select null::bigint, e.job_id, case when count(*) <> max(e.number) then
  format('the log of job %s has only %s of %s entries', e.job_id, count(*), max(e.number)) end
from {schema}.log_entry e where e.job_id > {after_job} group by e.job_id
