-- When the receivers of running jobs became unreachable.
-- $1 job ids, $2 clock shift in microseconds. Index: job_pkey.
-- No row for a job on its first attempt, or whose last attempt reached the receiver.
select j.id, j.unreached_since, now() + $2 * interval '1 microsecond' as now
from {schema}.job j
where j.id = any($1) and j.unreached_since is not null
