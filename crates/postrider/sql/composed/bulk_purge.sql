-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/bulk/bulk_finished.sql
--   job/bulk/bulk_purge.sql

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
, keyed as materialized (
  -- Second half: deletes the jobs ahead of their retention. A unique key is handled according to
  -- its job's final state, as when a partition is dropped.
  select u.hash, u.job_id from "postrider".unique_key u
  where u.job_id = any(array(select id from picked)) and u.kept_until is not null
), locked as materialized (
  -- A locked key is skipped with its job: waiting could deadlock with a business transaction.
  select u.job_id from "postrider".unique_key u where u.hash = any(array(select hash from keyed))
  order by u.hash for no key update skip locked
), changed as (
  delete from "postrider".job_history h
  where h.batch_size is null and h.id = any(array(
    select id from picked except (select job_id from keyed except select job_id from locked)))
  returning h.id, h.state, h.origin
), noted as (
  update "postrider".unique_key u set ended_as = c.state from changed c
  where c.origin = 'enqueue' and c.state <> 'completed' and u.job_id = c.id and u.kept_until is not null
)
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select job_id from keyed except select job_id from locked) as held_by_others
from scanned l
