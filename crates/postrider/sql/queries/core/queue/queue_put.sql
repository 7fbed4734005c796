-- Limits, pauses or resumes a queue.
--
-- Parameters:
--   :name           text
--   :changes_limit  boolean  whether to set `:running_max`
--   :running_max    integer  null for no limit
--   :pause          boolean  true to pause, false to resume, null for neither
--
-- Index: queue_pkey. Always one row.
insert into {schema}.queue as q (name, running_max, paused_at)
values (:name, :running_max, case when :pause then clock_timestamp() end)
on conflict (name) do update
set running_max = case when :changes_limit then :running_max else q.running_max end,
  paused_at = case
    when :pause is null then q.paused_at
    when :pause then coalesce(q.paused_at, clock_timestamp())
  end
returning name
