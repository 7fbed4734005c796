-- Why a lane is held, and by which job. $1 subscription, $2 tenant, $3 key. Index: lane_pkey.
-- No row: it is not held.
select l.held::text as held, l.held_job_id from {schema}.subscription s
join {schema}.lane l on l.id = {schema}.lane_of(s.id, s.lane_by, $2, $3)
where s.id = $1 and l.held is not null
