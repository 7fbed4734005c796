-- Claims read a shared lane from its floor, so they would never take a row below it.
with floors as materialized (
  select l.id, {schema}.lane_floor(l.id) as place
  from {schema}.subscription s
  cross join {schema}.shared_lane(s.id) l(id)
  where s.batch_max is not null and s.lane_on_failure is not null
)
select j.event_seq, j.id, case when j.place < f.place then
  format('job %s lies below the floor of its lane, where no claim looks', j.id) end
from floors f
join {schema}.job j on j.lane_id = f.id
