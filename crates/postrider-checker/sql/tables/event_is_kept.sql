-- Retention keeps the events that are owed, set aside or being delivered.
select w.seq, w.job, case when e.seq is null then
  format('event %s is gone, although it has not been delivered', w.seq) end
from (
  select seq, occurred_at, null::bigint as job from {schema}.owed
  union all
  select seq, occurred_at, null from {schema}.fanout_failure
  union all
  select event_seq, event_occurred_at, id from {jobs} j where event_seq is not null) w
left join {schema}.event e on e.seq = w.seq and e.occurred_at = w.occurred_at
