-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/bulk/bulk_finished.sql
--   job/bulk/bulk_retryable.sql
--   job/bulk/bulk_count_retryable.sql

-- Jobs to act on in bulk, first half: a batch of finished ones; parameters as in bulk_unfinished.
-- Indexes: the primary key of job_history and job_history_batches, a range in each partition.
with scanned as materialized (
  (select h.id, h.subscription_id, h.tenant, h.last_error, h.created_at, false as is_batched, h.state::text as shown
  from "postrider".job_history h where h.id > $1 and h.id <= $2 and h.batch_size is null
  order by h.id limit $3)
  union all
  select m.id, h.subscription_id, case when $6 is not null then m.tenant end, null, h.created_at, true, 'completed'
  from "postrider".job_history h cross join "postrider".members(h.batch) m
  where ($9 is null or 'completed' = any($9)) and m.id > $1 and m.id <= $2
    and h.id = any((select "postrider".next_batches('job_history', $1, $3))::bigint[])
  order by id limit $3
), picked as materialized (
  select l.id, l.shown, l.is_batched from scanned l
  where ($5 is null or l.subscription_id in (select s.id from "postrider".subscription s where s.name = $5))
    and ($6 is null or l.tenant = $6)
    and ($7 is null or position(lower($7) in lower(l.last_error)) > 0)
    and ($8 is null or l.created_at < $8) and ($9 is null or l.shown = any($9))
    and ($4::bigint is null or true) and ($10::timestamptz is null or true)
)
, able as materialized (
  -- The selected jobs that job_retry would accept: discarded or cancelled, with their event and
  -- subscription still present.
  select h.id from "postrider".job_history h
  join "postrider".subscription s on s.id = h.subscription_id and s.deleted_at is null
  where h.id = any(array(select id from picked)) and h.state in ('discarded', 'cancelled')
    and h.last_error is distinct from '[erased]'
    and (h.state = 'cancelled' and h.last_error ~ '^moved to [^ ]+:[0-9]+$') is not true
    and (h.event_seq is null or exists (
      select from "postrider".event_at(h.event_seq, h.event_occurred_at) e))
)
-- Last part: only counts the jobs. `last_id` is null after the last batch.
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from able) as changed from scanned l
