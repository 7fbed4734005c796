-- Fan-out, fourth part, after `loose`: one job for each event and subscription that wants it.
jobs as (
  insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant)
  select k.job_id, k.seq, k.occurred_at, k.at, k.at,
    k.subscription_id, 'fanout', k.priority, k.tenant
  from loose k where k.seq = k.leader and k.failure is null
  returning 1
), made as (
  select count(*) as jobs from kept k where k.seq = k.leader and k.failure is null
),
