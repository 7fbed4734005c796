-- Decides whether a job is a child whose result no parent will take any more. A parent that was
-- discarded for the child's failure has not moved on, because its retry takes the new result.
--
-- Takes:
--   {job}  the id of a discarded or cancelled job
--
-- Gives a condition.
coalesce((
  -- The parent's step is gone, or its handler has gone on after the failure.
  select link.parent_id is null
    or link.is_handled
    or case (
      select ended.state from {schema}.job_discarded ended where ended.id = link.parent_id limit 1)
      when 'discarded' then false
      when 'cancelled' then not link.is_detached
      -- The parent is unfinished or has completed. It has moved on if the step has its results.
      else link.finished_at is not null
    end
  from ({step_of_child(child => {job})}) link), false)
