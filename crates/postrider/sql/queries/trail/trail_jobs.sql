-- The progress of jobs. $1 ids, $2 clock shift in microseconds.
-- Indexes: the primary keys of job and job_history. No row for a job that was deleted.
select w.id, p.* from (select distinct unnest($1) as id) w cross join {schema}.row_of(w.id) r(id) cross join lateral (
  select j.attempt, j.started_at, null::timestamptz as finished_at, j.last_error,
    case when j.state <> 'pending' or j.due_at <= now() + $2 * interval '1 microsecond' then j.state::text
         when j.attempt = 0 and j.last_error is null then 'scheduled' else 'retryable' end as shown
  from {schema}.job j where j.id = r.id
  union all
  select h.attempt, h.started_at, h.finished_at, case when h.state <> 'completed' then h.last_error end, h.state::text
  from {schema}.job_history h where h.id = r.id
  limit 1) p
