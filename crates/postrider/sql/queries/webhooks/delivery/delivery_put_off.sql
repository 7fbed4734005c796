-- Reads a delivery's age in microseconds, and how often its receiver has postponed it, up to 100.
-- The age is the time since its first attempt, or if it was discarded and retried, since the first
-- attempt after that. A snooze is counted only if it has a report, which shows that a request was
-- sent.
--
-- Parameters:
--   :job_id  bigint
--
-- Indexes: job_pkey, job_attempt_of_job. No row: the job was settled elsewhere.
select
  coalesce(
    (
      select extract(epoch from {now} - min(a.started_at)) * 1000000
      from {schema}.job_attempt a
      where a.job_id = j.id
        and a.finished_at > coalesce(
          (
            select max(d.finished_at)
            from {schema}.job_attempt d
            where d.job_id = j.id and d.outcome = 'discarded'
          ),
          '-infinity'
        )
    ),
    0
  )::bigint as age_us,
  (
    select count(*)
    from (
      select from {schema}.job_attempt a
      where a.job_id = j.id and a.outcome = 'snoozed' and a.report is not null
      limit 100
    ) a
  ) as times
from {schema}.job j
where j.id = :job_id
