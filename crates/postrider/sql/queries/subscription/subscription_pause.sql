-- Pauses or resumes a subscription. During a backfill it stays paused, and the request takes effect
-- when the backfill ends. $1 name, $2 whether to pause. No row: not found.
with backfill as (
  update {schema}.replay r set keeps_paused = $2 from {schema}.subscription s
  where s.name = $1 and s.deleted_at is null and r.subscription_id = s.id and r.is_backfill
    and r.finished_at is null
  returning r.id
)
update {schema}.subscription s
set paused_at = case when (select count(*) > 0 or $2 from backfill)
  then coalesce(s.paused_at, clock_timestamp()) end
where s.name = $1 and s.deleted_at is null
returning s.id
