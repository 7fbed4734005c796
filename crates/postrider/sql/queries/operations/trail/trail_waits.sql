-- The waits that an event has ended.
--
-- Parameters:
--   :seq       bigint
--   :rows_max  bigint
--
-- Indexes: job_step_to_renumber, and those of `find_job`. No row: it has ended none, or their steps
-- are past their retention.
select w.job_id, w.name as step, w.finished_at,
  (select s.name
   from {find_job(id => w.job_id)} j
   join {schema}.subscription s on s.id = j.subscription_id) as subscription
from (
  select x.job_id, x.name, x.finished_at
  from {schema}.job_step x
  where x.event_seq = :seq and x.finished_at is not null
  order by x.job_id limit :rows_max) w
order by w.job_id
