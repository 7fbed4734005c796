-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   lease/lease_running.sql
--   queue/queue_running.sql

-- First part: the rows of running jobs, found through their leases. $1 limit of the ids looked up, which
-- include those of a batch's other jobs. Index: job_pkey. There may be more if `leased` has $1 + 1 rows.
with leased as materialized (
  select l.session_id, l.token, unnest(l.job_ids) as id from "postrider".lease l limit $1 + 1
), running as materialized (
  select l.session_id, j.* from leased l cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from "postrider".job j
    where j.id = l.id and j.lease_token = l.token limit 1) j
),
-- Last part: the running jobs of each queue that a subscription names. `is_cut` says that there may be more.
counted as (select r.subscription_id, sum(r.jobs) as jobs from running r group by r.subscription_id)
select s.queue, coalesce(sum(c.jobs), 0)::bigint as jobs, (select count(*) > $1 from leased) as is_cut
from "postrider".subscription s left join counted c on c.subscription_id = s.id
group by s.queue
