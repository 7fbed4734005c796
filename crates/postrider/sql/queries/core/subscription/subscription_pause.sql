-- Pauses or resumes a subscription. During a backfill it stays paused, and the request takes effect
-- when the backfill ends.
--
-- Parameters:
--   :name   text
--   :pause  boolean  true to pause, false to resume
--
-- No row: there is no such subscription.
with backfill as (
  {pause_after_backfill(name => :name, pause => :pause)}
)

update {schema}.subscription s
-- `backfill` has a row if a backfill is unfinished. The subscription is paused if so, or if
-- `:pause` is true.
set paused_at = case
  when (select count(*) > 0 or :pause from backfill) then coalesce(s.paused_at, clock_timestamp())
end
where s.name = :name and s.deleted_at is null
returning s.id
