-- Finds an event by its id or by its seq, with the state of its fan-out. A failing or poisoned
-- event is found by its seq even when its own row is gone.
--
-- Parameters:
--   :id   uuid    null to find it by seq
--   :seq  bigint  null to find it by id
--
-- Indexes: event_by_id or event_is_one in each partition, then primary keys. No row: no such event.
with named as (
  select e.seq, e.occurred_at, e.id
  from {schema}.event e
  where e.id = :id
  union all
  select e.seq, e.occurred_at, e.id
  from {schema}.event e
  where e.seq = :seq
  union all
  select x.seq, x.occurred_at, null::uuid
  from {schema}.fanout_failure x
  where x.seq = :seq
    and not exists (
      select from {schema}.event e
      where e.seq = x.seq and e.occurred_at = x.occurred_at
    )
  limit 1
)

select n.seq, n.occurred_at, n.id,
  case
    when f.skipped then 'skipped'
    when f.seq is not null then 'fanned_out'
    when x.poisoned_at is not null then 'poisoned'
    when x.seq is not null then 'failing'
    else 'owed'
  end as state,
  f.fanned_out_at, f.routing_version, x.attempts, x.poisoned_at, x.last_error,
  -- An event behind a failed one with the same key has no retry time.
  nullif(x.retry_at, 'infinity') as retry_at
from named n
left join {schema}.fanout f on f.seq = n.seq and f.occurred_at = n.occurred_at
left join {schema}.fanout_failure x on x.seq = n.seq
