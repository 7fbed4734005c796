-- Counts those of a subscription's newest discarded jobs whose first workflow version is `:version`
-- or lower. `is_cut` says that there may be more discarded jobs than were read.
--
-- Parameters:
--   :subscription_id  integer
--   :version          integer  a workflow version
--   :jobs_max         bigint   how many jobs to read
--
-- Indexes: job_discarded_of_subscription; a_step_is_stored_once, a probe per job. Always one row.
select count(*) filter (where ({schema}.versions_of_job(h.id))[1] <= :version) as jobs,
  count(*) = :jobs_max as is_cut
from (
  select h.id
  from {schema}.job_discarded h
  -- `between` instead of `=` keeps `subscription_id` in the sort order, which only the index
  -- job_discarded_of_subscription can then provide.
  where h.subscription_id between :subscription_id and :subscription_id and h.state = 'discarded'
  order by h.subscription_id desc, h.id desc
  limit :jobs_max) h
