-- Notes that a step has failed, and that its handler has not looked at the failure.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--   :name    text    of the step
--
-- Always one row.
select {schema}.note_unseen_step(:job_id, :token, :name)
