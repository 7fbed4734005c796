-- Fan-out, fourth part, after `loose`: one job per event and matching subscription. Some jobs are
-- inserted as running, under a lease of the calling session.
-- $4 session, $5 subscriptions for which the session is idle, $6 maximum jobs to start.
-- Index: session_pkey. An ended session starts nothing.
startable as materialized (
  select k.job_id from loose k
  where k.subscription_id = any($5) and not k.is_paused and k.seq = k.leader and k.failure is null
    and exists (select from {schema}.session o where o.id = $4 and o.ended_at is null)
  order by k.priority, k.job_id
  limit $6
), leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select $4, array_agg(s.job_id), now() from startable s having count(*) > 0
  returning token
), jobs as (
  insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant, state, attempt, lease_token, started_at)
  select k.job_id, k.seq, k.occurred_at, k.at, k.at,
    k.subscription_id, 'fanout', k.priority, k.tenant,
    case when s.job_id is null then 'pending' else 'running' end::{schema}.job_state,
    (s.job_id is not null)::integer,
    case when s.job_id is not null then (select token from leased) end,
    case when s.job_id is not null then k.at end
  from loose k
  left join startable s on s.job_id = k.job_id
  where k.seq = k.leader and k.failure is null
),
