-- Moves jobs into new lanes after their subscription's lane definition changed. Running jobs are
-- only counted; workers repeat this until none is left.
-- $1 subscription, $2 above this id, $3 maximum jobs to scan.
-- Indexes: job_pkey, a range; event_is_one of the day's partition.
with s as materialized (
  select s.id, s.lane_by, s.lane_on_failure is not null as in_order, s.lanes_change_up_to as up_to
  from {schema}.subscription s where s.id = $1 and s.lanes_change_up_to is not null
), scanned as materialized (
  select j.ctid as spot, j.id, j.state, j.lane_id, j.place, j.due_at, j.jobs, case when j.subscription_id = $1 then
    {schema}.lane_of($1, s.lane_by, j.tenant, coalesce((
      select e.key::text from {schema}.event_at(j.event_seq, j.event_occurred_at) e), j.key)) end as new_id,
    case when s.in_order then coalesce(j.event_seq, j.id) end as new_place
  from s cross join lateral (
    select j.ctid, j.*, sum(case when j.subscription_id = $1 then coalesce(j.batch_size, 1) else 1 end) over (order by j.id) as jobs
    from {schema}.job j where j.id > $2 and j.id <= s.up_to
    order by j.id limit $3) j
  -- A batch is never in its place, and moving it splits it. The page ends with the row that fills it.
  where j.jobs - case when j.subscription_id = $1 then coalesce(j.batch_size, 1) else 1 end < $3
), wrong as materialized (
  select l.* from scanned l where l.new_id is not null
    and (l.lane_id is distinct from l.new_id or l.place is distinct from l.new_place)
), free as materialized (
  -- A unique enqueue may keep the existing job locked for a long transaction.
  select j.id from {schema}.job j
  where j.id = any(array(select id from wrong where state = 'pending')) and j.state = 'pending'
  for no key update skip locked
), moved as (
  update {schema}.job j set lane_id = w.new_id, place = w.new_place
  from wrong w
  -- By ctid. A job that is being changed concurrently waits for the next round.
  where j.ctid = w.spot and w.id = any(array(select id from free)) and j.state = 'pending'
  returning j.lane_id, j.due_at
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select $1, m.lane_id, min(m.due_at) from moved m group by m.lane_id
)
select least(coalesce(max(l.jobs), 0), $3) as looked_at, max(l.id) as last_id,
  (select count(*) from wrong) - (select count(*) from moved) as left_over
from scanned l
