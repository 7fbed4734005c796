-- Fan-out, fifth part, after `jobs`: writes the `fanout` rows, and the jobs whose filter failed.
failed_filters as (
  insert into {schema}.job_history (id, event_seq, event_occurred_at, finished_at, created_at,
    subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
  select k.job_id, k.seq, k.occurred_at, now() + $3 * interval '1 microsecond', now() + $3 * interval '1 microsecond',
    k.subscription_id, 0, 0, 'discarded', 'fanout', k.priority, k.tenant, k.failure
  from kept k where k.seq = k.leader and k.failure is not null
  returning subscription_id, last_error
), recorded as (
  insert into {schema}.fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids,
    job_ids, coalesced_into)
  select k.seq, min(k.occurred_at), now() + $3 * interval '1 microsecond',
    (select version from {schema}.routing),
    coalesce(array_agg(k.subscription_id) filter (where k.job_id is not null), '{}'),
    coalesce(array_agg(k.job_id) filter (where k.job_id is not null), '{}'),
    case when bool_or(true) filter (where k.leader <> k.seq) then array_agg(nullif(k.leader, k.seq))
      filter (where (select bool_or(i.coalesces) from interest i) and k.job_id is not null) end
  -- Sorted, because hashing the lists of 1,000 events would spill to disk.
  from (
    select k.seq, null as occurred_at, k.job_id, k.leader, k.subscription_id from kept k
    union all
    select t.seq, t.occurred_at, null, null, null from taken t
    order by seq) k
  group by k.seq
),
