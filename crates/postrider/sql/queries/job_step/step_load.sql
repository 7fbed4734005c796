-- The finished steps of a job in the order in which they finished, each with the text of its result
-- or with its error. Its open waits follow, in the order of their deadlines. Every row tells
-- whether the job is cancelled, and a job without steps has one row without a name for that.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--
-- Index: a_step_is_stored_once. Raises PR005 when the lease was lost.
select s.name::text collate "default" as name,
  coalesce(s.output_text, s.output::text, 'null') as output,
  case when s.kind = 'failure' then coalesce(s.output ->> 'error', '') end as error,
  s.failures,
  (s.kind is not null and s.failures > 0 and s.is_handled is null) is true as is_unhandled,
  s.finished_at is null as is_open,
  s.type is null as is_sleep,
  is_cancelled
from {schema}.notice_cancellation(:job_id, :token) is_cancelled
left join {schema}.stored_steps(:job_id, :token) s
  on s.finished_at is not null or s.kind is distinct from 'failure'
order by s.finished_at, s.due_at
