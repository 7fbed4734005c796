-- Finds an unfinished job of a debounced job's key that has older arguments.
--
-- Parameters:
--   :job_id  bigint
--
-- Always one row, whose `id` is null if there is none.
select min(p.id) as id
from unnest({schema}.predecessors_of(:job_id)) p(id)
