-- Deletes the listed events that are too old for every awaited type, and the types that are no
-- longer awaited.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Index: listed_event_age.
--
-- Always one row. The caller runs this again if `looked_at` reaches `:rows_max`. `bound` is the
-- earliest `occurred_at` in this chunk, so the next scan skips the index entries of earlier chunks.
with
-- No type is deleted while any feed or wake-up of a wait is unprocessed.
deleted_types as (
  delete from {schema}.awaited_type t
  where t.kept_until < now()
    and not exists (select from {schema}.next_wait_feeds(1))
    and not exists (select from {schema}.next_wait_calls(1, 'infinity'))
),

deleted as (
  delete from {schema}.listed_event d
  where d.ctid = any(array(
    select x.ctid
    from {schema}.listed_event x
    -- `seq > 0` is always true. It is the predicate of the index listed_event_age.
    where x.seq > 0
      and x.occurred_at >= coalesce(:scan_bound, '-infinity')
      and x.occurred_at < {now} - (
        select coalesce(max({schema}.retention_of(t.type)), '0') from {schema}.awaited_type t)
    order by x.occurred_at limit :rows_max for update skip locked))
  returning d.occurred_at
)

select count(*) as looked_at, min(occurred_at) as bound from deleted
