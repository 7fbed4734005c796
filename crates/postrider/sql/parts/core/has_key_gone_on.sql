-- Decides whether a retry would run a finished job out of order. That is so if its subscription is
-- ordered, which `lane_on_failure` shows, and no lane is held for the job. The later jobs of its
-- key then did not wait for it.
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
    -- The test of `held` repeats the predicate of lane_held, so that the index can be used.
    where parked.held is not null and parked.held_job_id is not null))
