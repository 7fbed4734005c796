-- Keeps the event that has ended a wait from ending any wait of that job again. It is for a retry
-- from that step, in which the wait is to take the next event.
--
-- Parameters:
--   :job_id    bigint
--   :name      text    of the wait
--   :event_id  uuid
--
-- Always one row.
select {schema}.pass_over_event(:job_id, :name, :event_id)
