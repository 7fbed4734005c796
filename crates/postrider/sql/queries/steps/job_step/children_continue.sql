-- Continues the wait for children that an earlier run started.
--
-- Parameters:
--   :job_id       bigint
--   :token        bigint   of the job's lease
--   :name         text     of the step
--   :has_retried  boolean  whether the caller has retried the failed children
--
-- Always one row, with the `result` if the wait is over, or the `delay_us` for which to snooze the
-- job. If the job was retried since, the first call returns only `group_to_retry`. The caller
-- retries the failed children of that group, and calls again with `:has_retried`.
select w.result, (extract(epoch from w.delay) * 1000000)::bigint as delay_us, w.group_to_retry
from {schema}.continue_children(
  :job_id, :token, :name, :has_retried, :clock_shift * interval '1 microsecond') w
