-- The due time of a job whose event its filter could not judge. The trigger
-- `block_lane_of_unjudged` repeats it.
--
-- Gives a timestamptz.
timestamptz '2400-01-01 00:00+00'
