-- Raises the floors of the shared lanes of some streams, which otherwise only their claims do.
--
-- Parameters:
--   :subscriptions  integer[]
--
-- Index: job_place_in_lane. Its rows mean nothing.
select {schema}.raise_lane_floor({schema}.shared_lane(s.id), 1) from unnest(:subscriptions) s(id)
