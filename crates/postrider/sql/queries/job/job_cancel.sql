-- Cancels a pending job, or asks a running job to stop. Returns the previous state and a pending
-- job's lane, which `lanes_free` may now unblock.
--
-- Parameters:
--   :id      bigint  the job
--   :reason  text    why it is cancelled
--
-- Index: job_pkey. No row: the job is finished or does not exist.
select *
from {schema}.cancel_unfinished(:id, :reason, {now})
