-- Pauses a periodic job.
--
-- Parameters:
--   :name  text
--
-- No row: not found.
update {schema}.periodic p
set paused_at = case
  -- A pause that an app began by dropping the declaration gets a new time. The app lifts only a
  -- pause that still has its own time, so this one then stays.
  when {is_paused_by_app(periodic => p)}
    then clock_timestamp()
  else coalesce(p.paused_at, clock_timestamp())
end
where p.name = :name
returning p.id
