-- Counts the events in each state.
--
-- Parameters:
--   :count_max  bigint  the most rows to read per table; `is_cut` says that there may be more
--
-- Indexes: owed_pkey from the watermark, up to which nothing is owed; the primary keys of
-- fanout_failure and fanout.
-- One row per state.
with {watermark_checkpoint},

-- Reads the oldest failures first, because many events can wait behind a poisoned one.
failed as materialized (
  select x.poisoned_at is not null as is_poisoned
  from {schema}.fanout_failure x
  order by x.seq limit :count_max
),

done as materialized (
  select f.skipped from {schema}.fanout f order by f.seq desc limit :count_max
)

select 'owed' as state, count(*) as counted, count(*) = :count_max as is_cut
from (
  select from {schema}.owed o
  where o.seq > (select seq from watermark)
  order by o.seq limit :count_max
) o

union all

select 'failing', count(*) filter (where not is_poisoned), count(*) = :count_max
from failed

union all

select 'poisoned', count(*) filter (where is_poisoned), count(*) = :count_max
from failed

union all

select 'fanned_out', count(*) filter (where not skipped), count(*) = :count_max
from done

union all

select 'skipped', count(*) filter (where skipped), count(*) = :count_max
from done
