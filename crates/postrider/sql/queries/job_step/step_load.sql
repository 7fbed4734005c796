-- The finished steps of a job in the order in which they finished, each with the text of its result
-- or with its error.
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
  (s.kind is not null and s.failures > 0 and s.is_handled is null) is true as is_unhandled
from {schema}.finished_steps(:job_id, :token) s
order by s.finished_at
