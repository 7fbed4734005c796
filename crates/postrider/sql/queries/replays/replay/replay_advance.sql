-- Runs one chunk of a replay.
--
-- Parameters:
--   :yields  boolean  whether the replay rests after the chunk, to make room for live events
--
-- Index: replay_unfinished. Always one row: the time until the next call is useful, or null if no
-- replay is running, and whether workers have new jobs.
select wait_us, has_jobs from {schema}.advance_replay(:clock_shift, :yields)
