, keyed as materialized (
  -- Second half: they are forgotten before their retention is over. As when their day is dropped, a unique
  -- key goes by how its job ended.
  select u.hash, u.job_id from {schema}.unique_key u
  where u.job_id = any(array(select id from picked)) and u.kept_until is not null
), locked as materialized (
  -- One that is locked is left, with its job: a business transaction may hold it and ask for another of these.
  select u.job_id from {schema}.unique_key u where u.hash = any(array(select hash from keyed))
  order by u.hash for no key update skip locked
), changed as (
  delete from {schema}.job_history h
  where h.id = any(array(
    select id from picked except (select job_id from keyed except select job_id from locked)))
  returning h.id, h.state, h.origin
), noted as (
  update {schema}.unique_key u set ended_as = c.state from changed c
  where c.origin = 'enqueue' and c.state <> 'completed' and u.job_id = c.id and u.kept_until is not null
)
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select job_id from keyed except select job_id from locked) as held_by_others
from looked l
