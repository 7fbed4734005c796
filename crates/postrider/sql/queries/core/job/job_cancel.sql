-- Cancels a pending job, or asks a running job to stop. Returns the previous state and a pending
-- job's lane, which `lanes_free` may now unblock.
--
-- Parameters:
--   :id      bigint  the job
--   :reason  text    'cancelled' or 'skipped'
--
-- Index: job_pkey. No row: the job is finished or does not exist.
select *
from {schema}.cancel_or_stop(
  :id, :reason::{schema}.end_reason, 'cancelled by a person', {now})
