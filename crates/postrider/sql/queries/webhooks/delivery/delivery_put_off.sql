-- Reads a delivery's age in microseconds, and how often its receiver has postponed it, up to 100.
-- The age counts from its first attempt, or from the first after its last discard if it was
-- retried. Only snoozes with a report count, because only an attempt that sent a request has one.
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
