-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   lease/lease_running.sql
--   queue/queue_running.sql

-- First part: the rows of running jobs, found through their leases. $1 row limit.
-- Index: job_pkey. There may be more if it has $1 + 1 rows.
with running as materialized (
  select l.session_id, j.* from "postrider".lease l cross join unnest(l.job_ids) u(id) cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from "postrider".job j
    where j.id = u.id and j.lease_token = l.token limit 1) j
  limit $1 + 1
),
-- Last part: the running jobs of each queue that a subscription names. `is_cut` says that there may be more.
counted as (select r.subscription_id, sum(r.jobs) as jobs from running r group by r.subscription_id)
select s.queue, coalesce(sum(c.jobs), 0)::bigint as jobs, (select count(*) > $1 from running) as is_cut
from "postrider".subscription s left join counted c on c.subscription_id = s.id
group by s.queue
