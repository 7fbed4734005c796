-- The finished steps of a job in the order in which they finished, with the text of each result.
-- $1 id, $2 token. Index: a_step_is_stored_once. Raises PR005 when the lease was lost.
select l.name, coalesce(s.output_text, l.output::text) as output
from {schema}.load_steps($1, $2) l
left join lateral (
  select s.output_text, s.finished_at from {schema}.job_step s
  where s.job_id = $1 and s.name = l.name collate "C" limit 1) s on true
order by s.finished_at
