-- Pauses or resumes a replay. $1 id, $2 whether to pause, $3 clock shift in microseconds.
-- Index: replay_pkey. No row: it does not exist, has finished, or is already in that state.
update {schema}.replay r
set paused_at = case when $2 then m.at end, due_at = greatest(r.due_at, m.at), advanced_at = m.at,
  measured_since = m.at, measured_after = r.jobs - r.backlog
from (select now() + $3 * interval '1 microsecond' as at) m
where r.id = $1 and r.finished_at is null and (r.paused_at is null) = $2
returning r.id
