-- Cancels some waiting jobs of a deleted timer.
--
-- Parameters:
--   :kind      text
--   :jobs_max  integer
--
-- Always one row: how many jobs it has looked at. That is 0 if the timer has been set again.
select {schema}.timer_clear(:kind, :jobs_max) as jobs
