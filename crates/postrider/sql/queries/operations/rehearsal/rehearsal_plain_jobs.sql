-- Lists a subscription's next unfinished jobs without steps, for a rehearsal, which tries new code
-- on them. `row_id` is the id of the job's row in `job`, which the jobs of a batch share.
--
-- Parameters:
--   :subscription_id  integer
--   :jobs_max         bigint
--
-- Indexes: job_next; a_step_is_stored_once, two probes per row.
select j.id as row_id, {jobs_in_row(row => j)}
from (
  select *
  from {schema}.job n
  -- A job without steps has no workflow versions.
  where n.subscription_id = :subscription_id and {schema}.versions_of_job(n.id) is null
  order by n.priority, n.due_at, n.id
  limit :jobs_max) j
limit :jobs_max
