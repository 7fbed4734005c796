-- Finds the endpoint and the event of a delivery.
--
-- Parameters:
--   :job_id  bigint
--
-- Indexes: the primary keys of job and job_history.
-- No row: the job does not exist, or is not a webhook delivery.
select w.key::bigint as endpoint_id, w.tenant, w.event_seq, w.event_occurred_at
from (
  select j.key, j.tenant, j.event_seq, j.event_occurred_at, j.subscription_id
  from {schema}.job j
  where j.id = :job_id
  union all
  select h.key, h.tenant, h.event_seq, h.event_occurred_at, h.subscription_id
  from {schema}.job_history h
  where h.id = :job_id
) w
join {schema}.subscription d on d.id = w.subscription_id and d.name = 'webhook.delivery'
where w.key is not null and w.event_seq is not null
limit 1
