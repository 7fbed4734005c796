-- Stores a step.
--
-- Parameters:
--   :job_id       bigint
--   :token        bigint  of the job's lease
--   :name         text
--   :output       text    the step's result, as JSON text
--   :duration_us  bigint
--
-- Always one row.
select {schema}.save_step_text(
  :job_id, :token, :name, :output, :duration_us * interval '1 microsecond')
