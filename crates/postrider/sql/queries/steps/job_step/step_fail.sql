-- Counts a failure of a step that has attempts of its own.
--
-- Parameters:
--   :job_id        bigint
--   :token         bigint   of the job's lease
--   :name          text     of the step
--   :error         text
--   :max_attempts  integer
--   :duration_us   bigint
--
-- Always one row: how many `attempts` of the step have failed, and `is_final` if this was its last.
-- Both are null if the step had already finished.
select *
from {schema}.fail_step(
  :job_id, :token, :name, :error, :max_attempts, :duration_us * interval '1 microsecond')
