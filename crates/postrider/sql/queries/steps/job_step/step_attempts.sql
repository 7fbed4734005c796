-- The steps in which a job's latest attempts failed, with a row for each attempt and step, oldest
-- first.
--
-- Parameters:
--   :job_id    bigint
--   :rows_max  bigint  the most attempts to read
--
-- Indexes: job_attempt_of_job, job_pkey, a_step_is_stored_once.
--
-- `is_retried` marks the rows of the latest attempt if the job is unfinished.
--
-- No row: no attempt failed in a step.
select step.name,
  coalesce(a.started_at, a.finished_at) as started_at,
  coalesce(later.started_at, a.finished_at) as finished_at,
  -- The first line of the attempt's error. It is left out if the handler went on after this step
  -- and then failed in another, because the error belongs to the last step in the report.
  case
    when later.started_at is null or a.report -> 'steps' ->> -1 = step.name
      then left(split_part(ltrim(a.error, E' \n'), E'\n', 1), 500)
  end as error,
  a.is_latest and exists (select from {schema}.job j where j.id = :job_id) as is_retried
from (
  select *, a.finished_at = max(a.finished_at) over () as is_latest
  from (
    select *
    from {schema}.job_attempt a
    -- A shutdown or a crash says nothing about the step that is being retried.
    where a.job_id = :job_id and a.outcome not in ('released', 'lost')
    order by a.finished_at desc
    limit :rows_max) a) a
-- An attempt's report lists the steps that failed in it.
cross join jsonb_array_elements_text(a.report -> 'steps') step(name)
-- The handler may have caught this step's failure and gone on. `later` is then the step with which
-- it went on, which the report names in `passed_by`. The start of `later` is taken as the time of
-- the failure. That applies only if the failed step has no row of its own.
left join {schema}.job_step later
  on later.job_id = :job_id
    and later.name = a.report -> 'passed_by' ->> step.name
    and later.started_at < a.finished_at
    and not exists (
      select from {schema}.job_step s where s.job_id = :job_id and s.name = step.name)
-- The third column is `finished_at`.
order by 3, step.name
