-- The due time of a job that holds its key because the filter failed on its event. That time never
-- comes. The trigger `block_lane_of_unjudged` recognizes such a job by it.
--
-- Gives a timestamptz.
timestamptz '2400-01-01 00:00+00'
