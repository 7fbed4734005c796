-- Finds the step that has started a job.
--
-- Takes:
--   {child}  the job's id
--
-- Gives a query, which has no row unless the job is a child. Its row has the `parent_id`, and some
-- columns of the step and of the children's group. Those of the step are null if it is gone.
--
-- Indexes: group_member_of_job, job_group_pkey and job_step_of_children, one probe each.
select starter.job_id as parent_id, starter.finished_at, starter.is_handled, starter.selection,
  siblings.is_detached, siblings.cancel_from, siblings.owner_hashes,
  siblings.created_at as began_at
from (
  select listed.group_id from {schema}.group_member listed
  -- `job_id > 0` is the predicate of group_member_of_job. Only a child has a `place`, and `is true`
  -- keeps the planner from reading the index on that.
  where listed.job_id = {child} and listed.job_id > 0 and (listed.place is not null) is true
  limit 1) membership
cross join lateral (
  select * from {schema}.job_group its where its.id = membership.group_id limit 1) siblings
left join lateral (
  select * from {schema}.job_step its
  where its.kind = 'children' and its.subject = siblings.name limit 1) starter on true
