-- Finds a predecessor of a debounced job: an unfinished job of the same key, with older arguments.
-- An engine that does not wait for predecessors uses this to warn that the two jobs overlap.
--
-- Parameters:
--   :job_id  bigint
--
-- Always one row, whose `id` is null if there is none.
select min(p.id) as id
from unnest({schema}.predecessors_of(:job_id)) p(id)
