-- Notes when a step that has just failed is due for its next attempt.
--
-- Parameters:
--   :job_id    bigint
--   :token     bigint  of the job's lease
--   :name      text    of the step
--   :delay_us  bigint
--
-- Always one row.
select {schema}.delay_step(:job_id, :token, :name, {now} + :delay_us * interval '1 microsecond')
