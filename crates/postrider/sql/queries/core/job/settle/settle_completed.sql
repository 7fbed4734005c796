-- Completes running jobs of which none returned a result. This saves the lookups of
-- `settle_with_output`.
--
-- Parameters:
--   :ids             bigint[]  the jobs, in ascending order
--   :tokens          bigint[]  the lease of each
--   :session         uuid      the session that ran them
--   :emptied_tokens  bigint[]  the leases to delete if they have no other job left
--
-- Indexes: job_pkey, lease_pkey. Returns the ids settled. No row for a job whose token is stale, or
-- that is in a batch and not its first job.
-- Frequent: keeps its plan behind a pooler.
with {delete_completed(
  ids => :ids,
  tokens => :tokens,
  session => :session,
  emptied_tokens => :emptied_tokens)}

{record_completed(jobs => completed, session => :session)}
returning id
