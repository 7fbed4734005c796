-- Counts the owed, failing and poisoned events, and reads the age of the first owed one.
--
-- Parameters:
--   :count_max  bigint  where a count stops; it is one higher if there are more
--
-- Indexes: owed_pkey from `watermark`, the seq up to which nothing is owed, which
-- `watermark_checkpoint` gives; fanout_failure is small.
-- Always one row. `oldest_age_ms` is null if nothing is owed.
with {watermark_checkpoint},

owed as materialized (
  select o.seq, o.occurred_at
  from {schema}.owed o
  where o.seq > (select seq from watermark)
  order by o.seq limit :count_max + 1
)

select (select count(*) from owed) as owed,
  (
    select (
      extract(
        epoch from clock_timestamp() + :clock_shift * interval '1 microsecond' - first.occurred_at
      ) * 1000
    )::bigint
    from (select o.occurred_at from owed o order by o.seq limit 1) first
  ) as oldest_age_ms,
  (
    select count(*)
    from (
      select from {schema}.fanout_failure x
      -- Leaves out the events of a held tenant. Their `retry_at` is infinite, like that of an event
      -- that waits behind a failed one of its key, but `is_behind` is false.
      where x.poisoned_at is null and (x.is_behind or x.retry_at is distinct from 'infinity')
      limit :count_max + 1
    ) counted
  ) as failing,
  (
    select count(*)
    from (
      select from {schema}.fanout_failure x
      where x.poisoned_at is not null
      limit :count_max + 1
    ) counted
  ) as poisoned
