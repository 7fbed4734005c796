-- The finished steps of a job in the order in which they finished, with the text of each result.
-- `load_steps` only checks the lease and splits the job's batch, because it returns no text.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--
-- Index: a_step_is_stored_once. Raises PR005 when the lease was lost.
select s.name::text collate "default" as name,
  coalesce(s.output_text, s.output::text, 'null') as output
from {schema}.job_step s
where exists (select from {schema}.load_steps(:job_id, :token))
  and s.job_id = :job_id
  and s.name <> ''
  and s.finished_at is not null
order by s.finished_at
