-- A job's steps in the order in which they finished, and its progress.
--
-- Parameters:
--   :job_id     bigint
--   :bytes_max  bigint  the most bytes of results, of which the largest are omitted
--
-- Indexes: a_step_is_stored_once, job_pkey.
select s.name, s.started_at, s.finished_at, s.due_at, s.since, s.type, s.subject, s.bytes,
  s.event_seq, s.is_omitted,
  case when not s.is_omitted then s.output end as output,
  not exists (select from {schema}.job j where j.id = :job_id) as has_job_ended
from (
  select *, sum(bytes) over (order by bytes, name) > :bytes_max as is_omitted
  from {schema}.job_step
  where job_id = :job_id) s
order by s.finished_at, s.started_at, s.name
