-- Waits until the server's lock table has room for a statement that locks all partitions of some
-- tables. Two thirds of the lock table are divided into slots that fit any such statement, and the
-- transaction holds one. Waiting here holds no lock on Postrider's tables.
--
-- Parameters:
--   :tables  text[]  the partitioned tables that the statement reads
--
-- Reads only the catalog. No row: these tables have too few partitions to matter.
with parent as (
  select c.relname::text as name,
    (select count(*) from pg_inherits i where i.inhparent = c.oid) as partitions,
    (select count(*) from pg_index x where x.indrelid = c.oid) as indexes
  from pg_class c
  where c.relnamespace = to_regnamespace({schema_literal})
    and c.relname in ('event', 'fanout', 'job_completed', 'job_discarded', 'job_attempt')
),

-- The number of slots, or no row if each of `:tables` has at most 40 partitions. A statement may
-- need a lock for each partition and for each of its indexes.
slots as materialized (
  select greatest(
    1,
    floor(
      current_setting('max_locks_per_transaction')::bigint
        * current_setting('max_connections')::bigint * 2 / 3
        / sum(partitions * (1 + indexes))))::bigint as total
  from parent
  having bool_or(name = any(:tables) and partitions > 40)
)

-- A slot is an advisory lock, whose key is a hash of its number.
select pg_advisory_xact_lock(hashtextextended(
  {schema_literal} || ' partition slot',
  coalesce(
    -- Takes the first free slot, and waits for a random one only if there is none.
    (select n
     from generate_series(0, s.total - 1) n
     where pg_try_advisory_xact_lock(hashtextextended({schema_literal} || ' partition slot', n))
     limit 1),
    floor(random() * s.total)::bigint)))
from slots s
