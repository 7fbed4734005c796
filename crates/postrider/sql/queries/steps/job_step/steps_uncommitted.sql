-- Tells which steps a handler has saved in its transactions without committing them, and whether
-- the job is cancelled.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--   :names   text[]  the saved steps
--
-- Always one row. `missing` has the steps that are not stored, and `may_commit` says that such a
-- transaction may still be open.
select u.missing, u.may_commit is true as may_commit,
  {schema}.notice_cancellation(:job_id, :token) as is_cancelled
from {schema}.uncommitted_steps(:job_id, :token, :names) u
