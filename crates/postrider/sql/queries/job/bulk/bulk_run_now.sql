, held as materialized (
  -- Locked jobs are skipped, as in bulk_cancel.
  select j.id from {schema}.job j where j.id = any(array(select id from picked))
  order by j.id for no key update skip locked
), changed as (
  -- Second half: makes pending jobs due now.
  update {schema}.job j set due_at = now() + $4 * interval '1 microsecond'
  where j.id = any(array(select id from held)) and j.state = 'pending'
    and j.due_at > now() + $4 * interval '1 microsecond'
  returning j.id, j.subscription_id, j.lane_id
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct c.subscription_id, c.lane_id, now() + $4 * interval '1 microsecond' from changed c
  where c.lane_id is not null
)
select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select p.id from picked p where not p.is_batched and p.id not in (select h.id from held h)) as held_by_others
from scanned l
