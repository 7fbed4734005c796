-- Raises the floors of the shared lanes of some streams. A floor is the place below which the lane
-- has no row. Otherwise only claims raise it, and a stream that gets its jobs from the fan-out
-- makes none.
--
-- Parameters:
--   :subscriptions  integer[]
--
-- Index: job_place_in_lane. Its rows mean nothing.
select {schema}.raise_lane_floor({schema}.shared_lane(s.id), 1) from unnest(:subscriptions) s(id)
