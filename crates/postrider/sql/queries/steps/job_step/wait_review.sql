-- Checks an open wait in a race again.
--
-- Parameters:
--   :job_id    bigint
--   :token     bigint       of the job's lease
--   :name      text         of the step
--   :rival_at  timestamptz  when the wait of another branch has ended, or null
--
-- Always one row, with either the `result` of a wait that is over, or the `delay_us` until its
-- deadline. A delay of 0 means that the race cannot be decided yet, because an earlier event may
-- still be on its way.
select w.result, (extract(epoch from w.delay) * 1000000)::bigint as delay_us
from {schema}.review_wait(
  :job_id, :token, :name, :clock_shift * interval '1 microsecond', :rival_at) w
