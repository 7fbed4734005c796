-- Pauses a periodic job.
--
-- Parameters:
--   :name  text
--
-- No row: not found.
update {schema}.periodic p
set paused_at = case
  -- An app pauses a periodic job that it no longer declares, and later resumes it only if
  -- `paused_at` is unchanged. So a new time keeps the app from ending the operator's pause.
  when {is_paused_by_app(periodic => p)}
    then clock_timestamp()
  else coalesce(p.paused_at, clock_timestamp())
end
where p.name = :name
returning p.id
