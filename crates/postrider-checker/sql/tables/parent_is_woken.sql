-- A suspended parent has an unfinished group of children, unless the wake-up is under way. A job that a
-- move holds is due centuries later, and its group may not have arrived.
select null::bigint, w.job_id, case when g.id is null and not exists (
    select from {schema}.wait_call c
    where c.subject_hash = w.subject_hash and w.job_id between c.first_job_id and c.last_job_id)
  then format('job %s still waits for children that have ended, and nothing will wake it', w.job_id) end
from {steps} w
join {schema}.job j on j.id = w.job_id
left join {schema}.job_group g on (g.tenant, g.name) = (w.tenant, w.subject) and g.finished_at is null
where w.kind = 'children' and w.finished_at is null and j.state = 'pending'
  and j.due_at between now() and now() + interval '100 years'
  and (j.due_at >= w.due_at - interval '1 second' or w.subject_hash is not null and exists (
    select from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
      and x.due_at between now() and j.due_at + interval '1 second'))
