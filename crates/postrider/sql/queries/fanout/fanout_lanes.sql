-- Fan-out, third part continued, after `kept`: puts jobs into lanes and adds lane calls. `loose`
-- holds the jobs without lanes. Lane rows are neither required nor locked. Index:
-- subscription_pkey.
laned as materialized (
  select k.*, case when s.lane_on_failure is not null then k.seq end as place,
    {schema}.lane_of(k.subscription_id, s.lane_by, k.tenant, f.key, s.batch_max is not null) as lane_id
  from kept k
  join {schema}.subscription s on s.id = k.subscription_id and s.lane_by is not null
  join fact f on f.seq = k.seq
  where k.seq = k.leader and k.failure is null
), jobs_in_lanes as (
  insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant, lane_id, place)
  select l.job_id, l.seq, l.occurred_at, l.at, l.at,
    l.subscription_id, 'fanout', l.priority, l.tenant, l.lane_id, l.place
  from laned l
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct l.subscription_id, l.lane_id, l.at from laned l
), loose as materialized (
  select k.* from kept k where not exists (select from laned l where l.job_id = k.job_id)
),
