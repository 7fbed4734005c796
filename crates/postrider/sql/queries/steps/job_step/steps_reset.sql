-- Deletes a step and those that did not finish before it. The caller commits only if it has locked
-- the pending job. The job's errors may quote the deleted results, so its attempts get a note for
-- redaction. The same transaction retries the job. That reads {schema}.job_history, which is named
-- here so that `store/admission.rs` makes the transaction wait for a slot.
--
-- Parameters:
--   :job_id  bigint
--   :name    text    of the step
--
-- Indexes: a_step_is_stored_once, job_attempt_of_job. No row: the job has no such step.
with
-- The step stays if it only needs its failed children to run again.
resumed as (
  {reopen_children(
    which => s.job_id = :job_id and s.name = :name and {schema}.can_resume_children(s))}
  returning s.name
),

forgotten as (
  delete from {schema}.job_step s
  where s.job_id = :job_id
    and s.name <> ''
    and s.name not in (select name from resumed)
    and coalesce(s.finished_at, 'infinity') >= (
      select coalesce(f.finished_at, 'infinity')
      from {schema}.job_step f
      where f.job_id = :job_id and f.name = nullif(:name, ''))
  returning s.name, s.output <> 'null' or s.kind = 'children' as had_result
),

-- Notes in the job's attempts that results were deleted.
noted as (
  update {schema}.job_attempt a
  set report = coalesce(a.report, '{}') || '{"forgotten_steps": true}'
  where a.job_id = :job_id and (select bool_or(had_result) from forgotten)
)

select name from forgotten
union all
select name from resumed
