-- Keeps the event that a wait has taken from ending any wait of its job again.
--
-- Parameters:
--   :job_id    bigint
--   :name      text    of the wait
--   :event_id  uuid
--
-- Always one row.
select {schema}.pass_over_event(:job_id, :name, :event_id)
