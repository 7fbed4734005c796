-- The newest groups of a job, and its parent if it is a child.
--
-- Parameters:
--   :job_id    bigint
--   :rows_max  bigint
--
-- Indexes: group_member_of_job, job_group_pkey, job_step_of_children.
select g.id, g.name, parent.*
from (
  select m.group_id
  from {schema}.group_member m
  -- `job_id > 0` is the predicate of group_member_of_job.
  where m.job_id = :job_id and m.job_id > 0
  -- `+ 0` keeps the planner from scanning the primary key, which has this order.
  order by m.group_id + 0 desc limit :rows_max) m
join {schema}.job_group g on g.id = m.group_id
left join lateral {parent_of_group(job_group => g)} parent on true
order by g.id desc
