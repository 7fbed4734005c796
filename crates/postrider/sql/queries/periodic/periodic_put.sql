-- Declares a periodic job. Has no effect if the version is lower than the stored version or the
-- arguments exceed the size limit. The next tick changes only with the schedule.
-- $1 name, $2 kind, $3 cron, $4 time zone, $5 arguments, $6 priority or null, $7 catch-up, $8
-- maximum ticks to catch up, $9 version, $10 next tick, $11 clock shift in microseconds.
-- Always one row: the previous version, whether the kind is declared, whether anything changed, and
-- the size and size limit of the arguments.
with given as materialized (
  -- Measured like `enqueue` does, with all digits of numbers written out.
  select octet_length($5::text) as bytes, s.data_bytes_max as bytes_max from {schema}.setting s
), kind as (
  select s.id from {schema}.subscription s
  where s.name = $2 and s.source = 'enqueue' and s.deleted_at is null
), put as (
  insert into {schema}.periodic as p (name, kind, cron, time_zone, arguments, priority, catch_up,
    catch_up_max, version, declared_at, next_due_at)
  select $1, $2, $3, $4, $5, $6, $7, $8, $9, clock_timestamp() + $11 * interval '1 microsecond', $10
  from kind, given where given.bytes <= given.bytes_max
  on conflict (name) do update
    set kind = excluded.kind, cron = excluded.cron, time_zone = excluded.time_zone,
      arguments = excluded.arguments, priority = excluded.priority, catch_up = excluded.catch_up,
      catch_up_max = excluded.catch_up_max, version = excluded.version,
      declared_at = excluded.declared_at,
      next_due_at = case when (p.cron, p.time_zone) = (excluded.cron, excluded.time_zone)
        then p.next_due_at else excluded.next_due_at end
    where excluded.version >= p.version
      and (p.kind, p.cron, p.time_zone, p.arguments, p.priority, p.catch_up, p.catch_up_max, p.version)
        is distinct from (excluded.kind, excluded.cron, excluded.time_zone, excluded.arguments,
          excluded.priority, excluded.catch_up, excluded.catch_up_max, excluded.version)
  returning p.name
)
select (select p.version from {schema}.periodic p where p.name = $1) as stood_at,
  exists (select from kind) as kind_is_known, exists (select from put) as changed,
  given.bytes as arguments_bytes, given.bytes_max as arguments_bytes_max
from given
