-- Fan-out, third part, for the common case that no subscription filters, coalesces, or has lanes or batches.
-- Otherwise it raises an error, and the caller retries with the special statement. Job ids are
-- drawn here, so that the `fanout` row needs no join with the jobs.
kept as materialized (
  select f.seq, f.seq as leader, nextval('{schema_in_literal}.job_id_seq') as job_id, f.occurred_at,
    f.at, f.tenant, i.subscription_id, i.priority, i.is_paused, null::text as failure
  from fact f
  join interest i on i.type = f.type
  where (i.tenant is null or i.tenant = f.tenant)
    and (select {schema}.refuse('PR090', 'subscription',
      'a subscription filters, coalesces, or has lanes or batches: the relay will retry')::text
      from interest s where s.is_special or s.batch_max is not null limit 1) is null
  -- Ids are drawn after the sort. Without it, a hash join would reverse the order of the events.
  order by f.seq
), loose as not materialized (
  select * from kept
),
