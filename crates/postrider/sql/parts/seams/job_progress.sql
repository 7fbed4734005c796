-- Tells `job_details` about steps: the progress that a job's handler has last reported. It is
-- stored in the job's row without a name.
--
-- Takes:
--   {job_id}
--
-- Gives a jsonb, or null.
(select p.output from {schema}.job_step p where p.job_id = {job_id} and p.name = '')
