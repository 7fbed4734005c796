-- Fan-out, fifth part, after `jobs`: writes the `fanout` rows, without filters or coalescing.
failed_filters as (
  select null::integer as subscription_id, null::text as last_error where false
), recorded as (
  insert into {schema}.fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids,
    job_ids)
  select t.seq, t.occurred_at, now() + $3 * interval '1 microsecond',
    (select version from {schema}.routing),
    coalesce(array_agg(k.subscription_id) filter (where k.job_id is not null), '{}'),
    coalesce(array_agg(k.job_id) filter (where k.job_id is not null), '{}')
  from taken t
  left join kept k on k.seq = t.seq
  group by t.seq, t.occurred_at
),
