-- Cancels a pending job, or asks a running job to stop.
-- $1 id, $2 reason, $3 clock shift in microseconds.
-- Returns the previous state and a pending job's lane, which lanes_free may now unblock.
-- No row: the job is finished or does not exist.
select * from {schema}.cancel_unfinished($1, $2, now() + $3 * interval '1 microsecond')
