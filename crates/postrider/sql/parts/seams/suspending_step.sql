-- Tells `job_details` about steps: the name of the step in which a pending job sleeps or waits.
--
-- Takes:
--   {job_id}
--   {state}   the job's state
--
-- Gives a text, or null.
(select w.name::text collate "default"
 from {schema}.job_step w
 where w.job_id = {job_id}
   and w.finished_at is null
   and {state} = 'pending'
   and w.kind is distinct from 'failure'
 order by w.started_at desc limit 1)
