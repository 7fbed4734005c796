-- Counts the jobs whose discard event has been recorded.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Index: a_step_is_stored_once. Always one row.
select count(s.discard_event_id) as jobs
from {schema}.job_step s
where s.job_id = any(:ids) and s.name = ''
