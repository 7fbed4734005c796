-- The newest groups of a job. $1 job id, $2 maximum rows. Indexes: group_member_of_job, job_group_pkey.
select g.id, g.name
from (select m.group_id from {schema}.group_member m where m.job_id = $1 and m.job_id > 0
  order by m.group_id + 0 desc limit $2) m
join {schema}.job_group g on g.id = m.group_id
order by g.id desc
