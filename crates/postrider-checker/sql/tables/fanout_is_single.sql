-- An event that awaits its fan-out has not had one.
select w.seq, null::bigint, case when f.seq is not null then
  format('event %s was fanned out and is owed again', w.seq) end
from (
  select seq, occurred_at from {schema}.owed
  union all
  select seq, occurred_at from {schema}.fanout_failure) w
left join {schema}.fanout f on f.seq = w.seq and f.occurred_at = w.occurred_at
