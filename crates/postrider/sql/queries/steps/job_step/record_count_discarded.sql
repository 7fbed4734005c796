-- Counts those of a subscription's newest discarded jobs whose first workflow version is `:version`
-- or lower.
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
  -- Compares with a range, so that only job_discarded_of_subscription has this order.
  where h.subscription_id between :subscription_id and :subscription_id and h.state = 'discarded'
  order by h.subscription_id desc, h.id desc
  limit :jobs_max) h
