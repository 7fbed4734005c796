-- Stores a step, and tells whether its job is cancelled.
--
-- Parameters:
--   :job_id       bigint
--   :token        bigint  of the job's lease
--   :name         text
--   :output       text    the step's result, as JSON text
--   :duration_us  bigint
--
-- Always one row.
select {schema}.notice_cancellation(:job_id, :token) as is_cancelled
from {schema}.save_step_text(
  :job_id, :token, :name, :output, :duration_us * interval '1 microsecond')
