-- After a fan-out of events behind others failed: the first of each key is tried alone from now on, as an
-- event that failed itself. $1 clock shift in microseconds. Index: fanout_failure_behind, all of it.
update {schema}.fanout_failure f
set is_behind = false, retry_at = now() + $1 * interval '1 microsecond'
where f.seq = any(array(
  select distinct on (b.tenant, b.key) b.seq from {schema}.fanout_failure b where b.is_behind
  order by b.tenant, b.key, b.seq))
