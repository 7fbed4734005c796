-- Finds a periodic job whose latest job has no stored result. It decides whether to run
-- `periodic_note`, which takes a hundred times as long to plan.
--
-- No row: there is none.
select p.id
from {schema}.periodic p
where p.last_state is null and p.last_job_id is not null
limit 1
