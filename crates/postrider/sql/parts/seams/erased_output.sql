-- Tells readers of a job's output that an erasure has removed it. The placeholder has the same form
-- as that of an output which could not be stored.
--
-- Takes:
--   {id}  the job
--
-- Gives a jsonb, which is null unless the job has completed and its output was erased.
--
-- Index: the primary key of job_history.
(select jsonb_build_object('output_not_stored', 'it was erased')
 from {schema}.job_history erased
 where erased.id = {id} and erased.state = 'completed' and erased.is_output_erased
 limit 1)
