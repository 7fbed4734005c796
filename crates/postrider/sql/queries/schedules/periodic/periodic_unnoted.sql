-- Whether any schedule's latest job lacks a stored result. Runs before periodic_note, which takes
-- a hundred times as long to plan.
--
-- No row: none does.
select p.id
from {schema}.periodic p
where p.last_state is null and p.last_job_id is not null
limit 1
