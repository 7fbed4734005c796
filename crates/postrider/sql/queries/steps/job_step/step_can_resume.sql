-- Tells whether a retry from a step would keep its completed children.
--
-- Parameters:
--   :job_id  bigint
--   :name    text    of the step
--
-- Index: a_step_is_stored_once. No row: the job has no such step with children.
select {schema}.can_resume_children(s) is true as can_resume
from {schema}.job_step s
where s.job_id = :job_id and s.name = :name and s.kind = 'children'
