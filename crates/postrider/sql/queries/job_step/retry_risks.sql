-- Counts the jobs whose discard or cancel event has been recorded, and those whose parent has moved
-- on.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Indexes: a_step_is_stored_once, and those of `step_of_child`. Always one row.
select count(s.discard_event_id) as discard_events, count(s.cancel_event_id) as cancel_events,
  (
    select count(*) from unnest(:ids) i(id) where {has_parent_moved_on(job => i.id)}
  ) as left_children,
  false as is_cut
from {schema}.job_step s
where s.job_id = any(:ids) and s.name = ''
