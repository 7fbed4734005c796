-- Deletes a step and those that did not finish before it. The caller commits only if it has locked the pending job.
-- $1 job id, $2 name. Index: a_step_is_stored_once. No row: the job has no such step.
delete from {schema}.job_step s
where s.job_id = $1 and s.name <> '' and coalesce(s.finished_at, 'infinity') >= (
  select coalesce(f.finished_at, 'infinity') from {schema}.job_step f where f.job_id = $1 and f.name = nullif($2, ''))
returning s.name
