-- Prepares a retry from a step: deletes that step, and all steps that did not finish before it.
-- Returns their names. The caller commits only if it has locked the pending job.
--
-- The same transaction retries the job, and so reads {schema}.job_history as well. This comment
-- names that table, as a word of its own, so that `store/admission.rs` finds it and makes the
-- transaction wait for a slot.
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

-- Deletes the steps. An unfinished one counts as finishing last. `nullif` keeps an empty `:name`
-- from finding the row without a name.
forgotten as (
  delete from {schema}.job_step s
  where s.job_id = :job_id
    and s.name <> ''
    and s.name not in (select name from resumed)
    and coalesce(s.finished_at, 'infinity') >= (
      select coalesce(first_step.finished_at, 'infinity')
      from {schema}.job_step first_step
      where first_step.job_id = :job_id and first_step.name = nullif(:name, ''))
  returning s.name, s.output <> 'null' or s.kind = 'children' as had_result
),

-- The job's errors may quote the deleted results, so its attempts get a note for redaction.
noted as (
  update {schema}.job_attempt a
  set report = coalesce(a.report, '{}') || '{"forgotten_steps": true}'
  where a.job_id = :job_id and (select bool_or(had_result) from forgotten)
)

select name from forgotten
union all
select name from resumed
