-- After `fanout_behind` failed: treats each key's first waiting event as failed, so that it is
-- retried singly. $1 clock shift in microseconds. Index: all of fanout_failure_behind.
update {schema}.fanout_failure f
set is_behind = false, retry_at = now() + $1 * interval '1 microsecond'
where f.seq = any(array(
  select distinct on (b.tenant, b.key) b.seq from {schema}.fanout_failure b where b.is_behind
  order by b.tenant, b.key, b.seq))
