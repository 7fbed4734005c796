-- Pauses a periodic job.
--
-- Parameters:
--   :name  text
--
-- No row: not found.
update {schema}.periodic p
set paused_at = case
  -- The app lifts a pause that still has the time at which `pause_dropped` began it.
  when p.name in (select d.name from {schema}.dropped_declarations() d where d.is_paused)
    then clock_timestamp()
  else coalesce(p.paused_at, clock_timestamp())
end
where p.name = :name
returning p.id
