-- Pauses or resumes a replay. The measurement of its speed starts again.
--
-- Parameters:
--   :id     bigint
--   :pause  boolean  false to resume
--
-- Index: replay_pkey. No row: it does not exist, has finished, or is already in that state.
update {schema}.replay r
set paused_at = case when :pause then m.at end,
  due_at = greatest(r.due_at, m.at), advanced_at = m.at, measured_since = m.at,
  measured_after = r.jobs - r.backlog
from (select {now} as at) m
where r.id = :id
  and r.finished_at is null
  and (r.paused_at is null) = :pause
returning r.id
