-- Marks a subscription as deleted. The caller removes its routes at once, and maintenance cancels
-- its waiting jobs.
--
-- Parameters:
--   :name  text
--
-- No row: there is no such subscription.
update {schema}.subscription s
set deleted_at = clock_timestamp()
where s.name = :name and s.deleted_at is null
returning s.id
