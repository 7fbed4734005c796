-- An event is fanned out in time, unless it waits for an operator or behind another event.
select w.seq, null::bigint, case when w.since < {deadline} then
  format('event %s has waited %s for its fan-out%s', w.seq, date_trunc('second', now() - w.since),
    case when not exists (
      select from {schema}.session where runs_relay and ended_at is null and expires_at > now())
    then '; no relay is running' end) end
from (
  select seq, occurred_at as since from {schema}.owed
  union all
  select seq, retry_at from {schema}.fanout_failure where isfinite(retry_at)) w
