-- Claims a due failed event and counts its attempt in advance.
-- $1 base delay in microseconds (doubled per attempt), $2 clock shift in microseconds, $3 events
-- already tried in this round, which are skipped even if due.
-- Indexes: fanout_failure_due, fanout_failure_behind.
-- Always one row: the event, or null if none is due, and whether any event waits behind another.
with claimed as (
  update {schema}.fanout_failure f
  set attempts = least(f.attempts, 2147483646) + 1,
    retry_at = now() + ($1 * (2 ^ least(f.attempts, 10)) + $2) * interval '1 microsecond'
  where f.seq = (
    select d.seq from {schema}.fanout_failure d
    where d.poisoned_at is null and d.retry_at <= now() + $2 * interval '1 microsecond'
      and d.seq <> all($3)
    order by d.retry_at limit 1 for no key update skip locked)
  returning f.seq, f.attempts
)
select c.seq, c.attempts, (
  select b.seq from {schema}.fanout_failure b where b.is_behind
  order by b.tenant, b.key, b.seq limit 1) is not null as has_behind
from (select) one left join claimed c on true
