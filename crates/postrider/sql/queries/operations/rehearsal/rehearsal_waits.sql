-- Lists a job's open sleeps and waits, provided that the job is suspended until one of them ends. A
-- rehearsal compares them with the waits that the new code asks for.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: job_pkey, a_step_is_stored_once. No row: it runs, waits for a retry, or has no open
-- wait.
with open as materialized (
  select s.*
  from {schema}.job_step s
  where s.job_id = :id and s.name <> ''
    -- `is true` keeps the planner from choosing a partial index.
    and (s.finished_at is null and s.kind is distinct from 'failure') is true
)

select o.name::text collate "default" as name, o.kind, o.type::text collate "default" as type,
  o.subject, o.selection, j.due_at <= now() as is_due
from open o
join {schema}.job j on j.id = :id
-- A suspended job is due at about the first deadline of its waits. One that is due over a minute
-- earlier has another reason to run, such as a retry.
where j.state = 'pending' and j.due_at > (select min(e.due_at) from open e) - interval '1 minute'
