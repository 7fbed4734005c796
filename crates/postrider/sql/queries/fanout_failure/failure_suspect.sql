-- Moves one owed event to fanout_failure and counts its first attempt. Commits before the event is
-- tried, so that the count survives a crash.
-- $1 exclusive lower bound of seq, $2 first delay in microseconds, $3 clock shift in microseconds.
-- Index: owed_pkey. No row: nothing is owed above the bound.
with next as materialized (
  select o.seq, o.occurred_at from {schema}.owed o
  where o.seq > $1
  order by o.seq limit 1 for no key update skip locked
), taken as (
  delete from {schema}.owed o where o.seq = (select seq from next) returning o.seq, o.occurred_at
)
insert into {schema}.fanout_failure (seq, occurred_at, tenant, key, type, attempts, retry_at)
select t.seq, t.occurred_at, coalesce(e.tenant, ''), coalesce(e.key, ''), e.type, 1,
  now() + ($2 + $3) * interval '1 microsecond'
from taken t
left join {schema}.event_at(t.seq, t.occurred_at) e on true
returning seq, attempts
