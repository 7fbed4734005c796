-- A page of the results of a step's children, as the text of a JSON array.
--
-- Parameters:
--   :job_id       bigint
--   :name         text       of the step
--   :first_place  integer    the index of the first
--   :places       integer[]  where it and the next ones were started, or null if that is the same
--
-- Index: group_member_in_order. Always one row.
select concat('[', string_agg(r, ','), ']') as results
from {schema}.children_results(:job_id, :name, :first_place, :places) r
