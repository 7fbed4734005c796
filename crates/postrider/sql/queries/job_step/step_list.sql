-- A job's steps in the order in which they finished, and its progress.
-- $1 job id, $2 maximum bytes of results; the largest are omitted. Indexes: a_step_is_stored_once, job_pkey.
select s.name, s.started_at, s.finished_at, s.due_at, s.since, s.type, s.subject, s.bytes,
  s.event_seq, s.is_omitted, case when not s.is_omitted then s.output end as output,
  not exists (select from {schema}.job j where j.id = $1) as has_job_ended
from (
  select *, sum(bytes) over (order by bytes, name) > $2 as is_omitted from {schema}.job_step where job_id = $1) s
order by s.finished_at, s.started_at, s.name
