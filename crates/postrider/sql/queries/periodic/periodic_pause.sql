-- Pauses a periodic job.
--
-- Parameters:
--   :name  text
--
-- No row: not found.
update {schema}.periodic p
set paused_at = coalesce(p.paused_at, clock_timestamp())
where p.name = :name
returning p.id
