-- Declares a periodic job. Has no effect if the declaration's version is lower than the stored one,
-- or if the arguments exceed the size limit. The next tick changes only with the cron expression or
-- time zone.
--
-- Parameters:
--   :name          text
--   :kind          text
--   :cron          text
--   :time_zone     text
--   :arguments     jsonb
--   :priority      smallint     null for that of the kind
--   :catch_up      text         what happens to missed ticks
--   :catch_up_max  integer      the most ticks to catch up
--   :version       integer      the declaration's version
--   :next_due_at   timestamptz  the next tick
--
-- Always one row:
--   stood_at             the declaration's version that was stored before, or null if it is new
--   kind_is_known        whether the kind is declared; if not, nothing is stored
--   changed              whether a row was inserted or updated
--   arguments_bytes      the size of the arguments
--   arguments_bytes_max  the limit of that size
with given as materialized (
  -- Measures the arguments as `enqueue` does, with all digits of numbers written out.
  select octet_length(:arguments::text) as bytes, s.data_bytes_max as bytes_max
  from {schema}.setting s
),

kind as (
  select s.id
  from {schema}.subscription s
  where s.name = :kind and s.source = 'enqueue' and s.deleted_at is null
),

put as (
  insert into {schema}.periodic as p (
    name, kind, cron, time_zone, arguments, priority, catch_up, catch_up_max, version, declared_at,
    next_due_at)
  select :name, :kind, :cron, :time_zone, :arguments, :priority, :catch_up, :catch_up_max, :version,
    clock_timestamp() + :clock_shift * interval '1 microsecond', :next_due_at
  from kind, given
  where given.bytes <= given.bytes_max
  on conflict (name) do update
  set kind = excluded.kind, cron = excluded.cron, time_zone = excluded.time_zone,
    arguments = excluded.arguments, priority = excluded.priority, catch_up = excluded.catch_up,
    catch_up_max = excluded.catch_up_max,
    version = excluded.version,
    declared_at = excluded.declared_at,
    next_due_at = case
      when (p.cron, p.time_zone) = (excluded.cron, excluded.time_zone) then p.next_due_at
      else excluded.next_due_at
    end
  where excluded.version >= p.version
    and (
      p.kind, p.cron, p.time_zone, p.arguments, p.priority, p.catch_up, p.catch_up_max, p.version)
      is distinct from (
        excluded.kind, excluded.cron, excluded.time_zone, excluded.arguments, excluded.priority,
        excluded.catch_up, excluded.catch_up_max, excluded.version)
  returning p.name
)

select (select p.version from {schema}.periodic p where p.name = :name) as stood_at,
  exists (select from kind) as kind_is_known,
  exists (select from put) as changed,
  given.bytes as arguments_bytes,
  given.bytes_max as arguments_bytes_max
from given
