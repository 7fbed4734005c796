-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/bulk/bulk_finished.sql
--   job/bulk/bulk_split_completed.sql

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
-- Second half: gives the selected completed jobs rows of their own.
select "postrider".split_off_completed(array(select id from picked where is_batched))::text as nothing
