-- Returns when a wait in a race has ended, so that the engine can tell which branch came first.
--
-- Parameters:
--   :job_id  bigint
--   :name    text    of the step
--
-- Always one row.
select {schema}.wait_ended_at(:job_id, :name) as ended_at
