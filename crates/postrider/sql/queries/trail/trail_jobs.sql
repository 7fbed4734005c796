-- The progress of jobs.
--
-- Parameters:
--   :job_ids  bigint[]
--
-- Indexes: the primary keys of job and job_history. No row for a job that was deleted.
select w.id, p.attempt, p.started_at, p.finished_at,
  case when p.shown <> 'scheduled' then p.last_error end as last_error,
  p.shown
from (select distinct unnest(:job_ids) as id) w
cross join {schema}.row_of(w.id) r(id)
cross join lateral (
  select j.attempt, j.started_at, null::timestamptz as finished_at, j.last_error,
    case
      when j.state <> 'pending' or j.due_at <= {now} then j.state::text
      when j.attempt = 0 and j.last_error is null then 'scheduled'
      when (
        select true
        from {schema}.job_step x
        where x.job_id = j.id
          and x.finished_at is null
          and x.due_at between {now} and j.due_at + interval '1 second'
        limit 1)
        then 'scheduled'
      else 'retryable'
    end as shown
  from {schema}.job j
  where j.id = r.id
  union all
  select h.attempt, h.started_at, h.finished_at,
    case when h.state <> 'completed' then h.last_error end, h.state::text
  from {schema}.job_history h
  where h.id = r.id
  limit 1) p
