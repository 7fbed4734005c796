-- Begins or continues a sleep or wait.
--
-- Parameters:
--   :job_id        bigint
--   :token         bigint       of the job's lease
--   :name          text         of the step
--   :duration_us   bigint       of the sleep, or the timeout of the wait
--   :event_type    text         the awaited types, or null for a sleep
--   :subject       text         of the awaited event
--   :since         timestamptz  the time of the earliest event that counts
--   :selection     jsonb        as in `job_step`
--   :is_condition  boolean      whether the handler's check ends the wait
--
-- Always one row, with either the `result` of a wait that is over, or the `delay_us` for which to
-- snooze the job. For a condition, it is the delay until the deadline.
select w.result, (extract(epoch from w.delay) * 1000000)::bigint as delay_us
from {schema}.open_wait(
  :job_id, :token, :name, :duration_us * interval '1 microsecond', :event_type, :subject, :since,
  :clock_shift * interval '1 microsecond', :selection, :is_condition) w
