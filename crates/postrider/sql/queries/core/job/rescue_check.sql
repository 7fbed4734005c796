-- Tells whether an ended session still has a lease. Runs before `rescue_jobs`, which takes twenty
-- times as long to plan.
--
-- Parameters:
--   :ended_within_us  bigint  the longest time since the session ended
--
-- Index: lease_of_session. No row: there is nothing to rescue.
{abandoned_lease(ended_within_us => :ended_within_us)}
