-- A page of the results of a step's children, as the text of a JSON array.
--
-- Parameters:
--   :job_id       bigint
--   :name         text       of the step
--   :first_place  integer    the index of the page's first child
--   :places       integer[]  for each child of the page, the index under which it was started; null
--                            if the order has not changed
--
-- Index: group_member_in_order. Always one row.
select concat('[', string_agg(r, ','), ']') as results
from {schema}.children_results(:job_id, :name, :first_place, :places) r
