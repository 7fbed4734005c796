-- Lists the job that each subscription got for an event, or the event into whose job it was
-- coalesced. `state` is null when the job is past its retention.
--
-- Parameters:
--   :seq          bigint
--   :occurred_at  timestamptz
--
-- Indexes: the primary keys of fanout, job and job_history. No row: no subscription got a job.
select s.name as subscription, u.job_id,
  (select j.state::text from {find_job(id => u.job_id)} j) as state,
  u.coalesced_seq,
  (select c.id from {schema}.event c where c.seq = u.coalesced_seq limit 1) as coalesced_id
from {schema}.fanout f
cross join lateral unnest(f.subscription_ids, f.job_ids, f.coalesced_into)
  u(subscription_id, job_id, coalesced_seq)
join {schema}.subscription s on s.id = u.subscription_id
where f.seq = :seq and f.occurred_at = :occurred_at
order by s.name
