-- A row has one job at most that waits for its first attempt.
select null::bigint, max(j.id), case when count(*) > 1 then
  format('%s jobs of a timer wait for the row %s', count(*), j.arguments) end
from {schema}.job j
where j.headers ? 'postrider-timer' and j.state = 'pending' and j.attempt = 0 and j.due_at > now()
  and not exists (select from {schema}.job_attempt a where a.job_id = j.id)
group by j.subscription_id, j.tenant, j.arguments, j.headers -> 'postrider-timer'
