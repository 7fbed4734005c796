-- Claims an event whose fan-out has failed and is due for a retry, and counts the attempt in
-- advance.
--
-- Parameters:
--   :base_delay_us  bigint    the delay before the next attempt; it doubles with each attempt, at
--                             most ten times
--   :tried_seqs     bigint[]  the events that the relay has just tried; skipped even if due
--
-- Indexes: fanout_failure_due, fanout_failure_behind.
-- Always one row: the event, or null if none is due, and whether any event waits behind a failed
-- event of its key.
with claimed as (
  update {schema}.fanout_failure f
  set attempts = least(f.attempts, 2147483646) + 1,
    retry_at = now()
      + (:base_delay_us * (2 ^ least(f.attempts, 10)) + :clock_shift) * interval '1 microsecond'
  where f.seq = (
    select d.seq
    from {schema}.fanout_failure d
    where d.poisoned_at is null
      and d.retry_at <= {now}
      and d.seq <> all(:tried_seqs)
    order by d.retry_at limit 1
    for no key update skip locked
  )
  returning f.seq, f.attempts
)

select c.seq, c.attempts,
  (select b.seq
   from {schema}.fanout_failure b
   where b.is_behind
   order by b.tenant, b.key, b.seq
   limit 1) is not null as has_behind
-- The empty select yields one row, even if nothing was claimed.
from (select) one
left join claimed c on true
