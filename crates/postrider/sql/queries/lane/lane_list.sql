-- The lanes that are held, longest first, with how many jobs wait in each. $1 subscription, null for all,
-- $2 maximum rows, $3 count limit, $4 and $5 only those after a lane that is held since $4 and has the id $5,
-- or null. Indexes: lane_held, job_due_in_lane and job_place_in_lane.
select l.id, s.name as subscription, l.tenant, l.key, l.held::text as held, l.held_reason, l.held_job_id, l.held_at,
  nullif(l.held_until, 'infinity') as held_until, w.waiting
from {schema}.subscription s
cross join lateral (
  select * from {schema}.lane l where l.subscription_id = s.id and l.held is not null
    and ($4 is null or l.held_at >= $4 and (l.held_at, l.id) > ($4, $5))
  order by l.held_at, l.id limit $2) l
cross join lateral (
  select least(count(*) + coalesce(sum(j.batch_size - 1), 0), $3 + 1) as waiting from (
    (select j.batch_size from {schema}.job j
     where j.lane_id = l.id and j.place is not null and j.state = 'pending' limit $3 + 1)
    union all
    (select j.batch_size from {schema}.job j
     where j.lane_id = l.id and j.place is null and j.state = 'pending' limit $3 + 1)) j) w
where s.deleted_at is null and ($1 is null or s.name = $1)
order by l.held_at, l.id
limit $2
