-- The newest groups of a job.
--
-- Parameters:
--   :job_id    bigint
--   :rows_max  bigint
--
-- Indexes: group_member_of_job, job_group_pkey.
select g.id, g.name
from (
  select m.group_id
  from {schema}.group_member m
  where m.job_id = :job_id and m.job_id > 0
  order by m.group_id + 0 desc limit :rows_max) m
join {schema}.job_group g on g.id = m.group_id
order by g.id desc
