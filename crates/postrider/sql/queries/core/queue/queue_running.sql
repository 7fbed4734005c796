-- Counts the running jobs of each queue that a subscription names. `is_cut` says that there may be
-- more.
--
-- Parameters:
--   :count_max  bigint  the most leased job ids to look up
with
-- Gives the CTEs `leased`, the job ids in the leases, and `running`, the rows of those jobs.
{lease_running(ids_max => :count_max)},

counted as (
  select r.subscription_id, sum(r.jobs) as jobs
  from running r
  group by r.subscription_id
)

select s.queue,
  coalesce(sum(c.jobs), 0)::bigint as jobs,
  (select count(*) > :count_max from leased) as is_cut
from {schema}.subscription s
left join counted c on c.subscription_id = s.id
group by s.queue
