-- Of the events that wait behind a failed one (`is_behind`), treats the first of each key as failed
-- too, so that it is retried on its own. Runs after `fanout_behind` has failed, to find the event
-- that is at fault.
--
-- Index: all of fanout_failure_behind.
update {schema}.fanout_failure f
set is_behind = false, retry_at = {now}
where f.seq = any(
  array(
    select distinct on (b.tenant, b.key) b.seq
    from {schema}.fanout_failure b
    where b.is_behind
    order by b.tenant, b.key, b.seq
  )
)
