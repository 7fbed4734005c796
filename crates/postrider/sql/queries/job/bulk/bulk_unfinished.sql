-- Bulk action, first half: scans a batch of unfinished jobs by id and selects the matching jobs.
-- $1 above this id, $2 up to this id, $3 maximum rows to scan, $4 clock shift in microseconds;
-- filters, each null for any: $5 subscription, $6 tenant, $7 part of the error text, $8 created
-- before, $9 displayed states; $10 the new due time of a move.
-- Indexes: job_pkey and job_batches, a range of each.
with scanned as materialized (
  (select j.id, j.subscription_id, j.tenant, j.last_error, j.created_at, false as is_batched,
    case when j.state <> 'pending' or j.due_at <= now() + $4 * interval '1 microsecond'
        then j.state::text
      when j.attempt = 0 and j.last_error is null then 'scheduled'
      when (select true from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between now() + $4 * interval '1 microsecond' and j.due_at + interval '1 second' limit 1)
        then 'scheduled' else 'retryable' end as shown
  from {schema}.job j where j.id > $1 and j.id <= $2 and j.batch_size is null
  order by j.id limit $3)
  union all
  select m.id, j.subscription_id, case when $6 is not null then m.tenant end, null, j.created_at, true, j.state::text
  from {schema}.job j cross join {schema}.members(j.batch) m
  where j.id = any((select {schema}.next_batches('job', $1, $3))::bigint[]) and m.id > $1 and m.id <= $2
  order by id limit $3
), picked as materialized (
  select l.id, l.shown, l.is_batched from scanned l
  where ($5 is null or l.subscription_id in (select s.id from {schema}.subscription s where s.name = $5))
    and ($6 is null or l.tenant = $6)
    and ($7 is null or position(lower($7) in lower(l.last_error)) > 0)
    and ($8 is null or l.created_at < $8) and ($9 is null or l.shown = any($9))
    and ($10::timestamptz is null or true)
)
