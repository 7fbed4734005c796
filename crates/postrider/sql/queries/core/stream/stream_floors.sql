-- Raises the floors of the shared lanes of some streams. A floor is the place below which the lane
-- has no row. Apart from this statement only claims raise a floor, and a stream that gets its jobs
-- from the fan-out makes no claims. The argument 1 is `step_min`: a floor rises by any amount.
--
-- Parameters:
--   :subscriptions  integer[]
--
-- Index: job_place_in_lane. The result means nothing.
select {schema}.raise_lane_floor({schema}.shared_lane(s.id), 1) from unnest(:subscriptions) s(id)
