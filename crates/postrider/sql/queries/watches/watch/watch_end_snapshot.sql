-- Forgets a snapshot, finished or not.
--
-- Parameters:
--   :table       text
--   :event_type  text
--
-- Index: watch_snapshot_pkey. Always one row.
with
-- The watch. `snapshot_watch` raises an error if there is none.
found as materialized (
  select w.id
  from {schema}.snapshot_watch(:table::text::regclass, :event_type) w
),

gone as (
  delete from {schema}.watch_snapshot s
  using found
  where s.watch_id = found.id
)

select from found
