-- Finds the step that started a group of children.
--
-- Takes:
--   {job_group}  a row of `job_group`
--
-- Gives a subquery with `parent_id` and `parent_step`. It has no row for other groups, or if the
-- step is gone.
--
-- Index: job_step_of_children.
(select x.job_id as parent_id, x.name as parent_step
 from {schema}.job_step x
 where {job_group}.type = 'postrider.children'
   and x.kind = 'children'
   and x.subject = {job_group}.name
 limit 1)
