-- Cancels some waiting jobs of a deleted timer.
--
-- Parameters:
--   :kind      text
--   :jobs_max  integer
select {schema}.timer_clear(:kind, :jobs_max) as jobs
