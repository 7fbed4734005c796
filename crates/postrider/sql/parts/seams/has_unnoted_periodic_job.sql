-- Tells the core's poll whether some periodic job has not yet noted how its latest job has ended.
--
-- Gives a condition.
exists (select from {schema}.periodic p where p.last_state is null and p.last_job_id is not null)
