-- Whether some periodic job has a last job of which it is not noted how it ended. The few rows of periodic are
-- read each second, and to plan periodic_note takes a hundred times as long. No row: there is none.
select p.id from {schema}.periodic p where p.last_state is null and p.last_job_id is not null limit 1
