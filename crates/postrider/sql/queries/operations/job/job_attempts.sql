-- Lists a job's most recent unsuccessful attempts, oldest first.
--
-- Parameters:
--   :id        bigint  the job
--   :rows_max  bigint  a limit is needed because a job may snooze any number of times
--
-- Index: job_attempt_of_job. No row: no such attempt is logged.
select a.attempt, a.started_at, a.finished_at,
  coalesce(o.name, a.session_id::text) as worker,
  a.outcome, a.error,
  -- Hides the reports that are internal notes for redaction, erasure and the timeline.
  case when not a.report ?| '{neighbours,forgotten_steps,steps,unfinished}' then a.report end
    as report
from (
  select *
  from {schema}.job_attempt a
  where a.job_id = :id
  order by a.finished_at desc, a.attempt desc
  limit :rows_max) a
left join {schema}.session o on o.id = a.session_id
order by a.finished_at, a.attempt
