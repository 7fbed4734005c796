-- Deletes a timer, and leaves its jobs to `timer_clear`.
--
-- Parameters:
--   :kind  text
select {schema}.delete_timer(:kind, cancel_jobs => false) as existed
