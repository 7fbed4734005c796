-- Decides whether the later jobs of a finished job's key have not waited for it, so that a retry
-- may run it out of order.
--
-- Takes:
--   {job}  a row of `job_history` that has not completed
--
-- Gives a condition.
--
-- Index: lane_held, read once for the whole statement.
((select ordered.lane_on_failure is not null
  from {schema}.subscription ordered
  where ordered.id = {job}.subscription_id)
  and {job}.id not in (
    select parked.held_job_id
    from {schema}.lane parked
    where parked.held is not null and parked.held_job_id is not null))
