, keyed as materialized (
  -- Second half: deletes the jobs ahead of their retention. A unique key is handled according to
  -- its job's final state, as when a partition is dropped.
  select u.hash, u.job_id from {schema}.unique_key u
  where u.job_id = any(array(select id from picked)) and u.kept_until is not null
), locked as materialized (
  -- A locked key is skipped with its job: waiting could deadlock with a business transaction.
  select u.job_id from {schema}.unique_key u where u.hash = any(array(select hash from keyed))
  order by u.hash for no key update skip locked
), changed as (
  delete from {schema}.job_history h
  where h.batch_size is null and h.id = any(array(
    select id from picked except (select job_id from keyed except select job_id from locked)))
  returning h.id, h.state, h.origin
), noted as (
  update {schema}.unique_key u set ended_as = c.state from changed c
  where c.origin = 'enqueue' and c.state <> 'completed' and u.job_id = c.id and u.kept_until is not null
)
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select job_id from keyed except select job_id from locked) as held_by_others
from scanned l
