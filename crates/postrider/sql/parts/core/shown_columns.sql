-- The columns that `find_job` and `job_list` give for a job, beside its id, event and tenant. All
-- jobs of a batch share them.
--
-- Gives a list of column names, which `unfinished_rows` and `finished_rows` both have.
{kept_columns},
state, due_at, started_at, finished_at, cancel_requested_at, session_id,
attempt, extra_attempts, ended_because, last_error, output
