-- Wakes some jobs whose event has come. $1 clock shift in microseconds. Always one row.
select w.*, exists (select from {schema}.job_group g where g.finished_at is null and g.closed_at is not null) as has_groups
from {schema}.wake_waits($1 * interval '1 microsecond') w
