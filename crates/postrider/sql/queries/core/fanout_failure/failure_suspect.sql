-- Moves one owed event to fanout_failure and counts its first attempt. After a fan-out has failed,
-- the relay tries events one by one in this way, to find the one at fault. The statement commits
-- before the event is tried, so that the count survives a crash.
--
-- Parameters:
--   :after           bigint  only an event with a higher seq
--   :first_delay_us  bigint  the delay before its next attempt
--
-- Index: owed_pkey. No row: no such event is owed.
with next as materialized (
  select o.seq, o.occurred_at
  from {schema}.owed o
  where o.seq > :after
  order by o.seq limit 1
  for no key update skip locked
),

taken as (
  delete from {schema}.owed o
  where o.seq = (select seq from next)
  returning o.seq, o.occurred_at
)

insert into {schema}.fanout_failure (seq, occurred_at, tenant, key, type, attempts, retry_at)
select t.seq, t.occurred_at, coalesce(e.tenant, ''), coalesce(e.key, ''), e.type, 1,
  now() + (:first_delay_us + :clock_shift) * interval '1 microsecond'
from taken t
-- An event whose row is missing moves too, with an empty tenant and key and without a type.
left join {schema}.event_at(t.seq, t.occurred_at) e on true
returning seq, attempts
