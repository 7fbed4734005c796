-- Runs one chunk of a replay.
--
-- Parameters:
--   :yields  boolean  whether to yield to live traffic
--
-- Index: replay_unfinished. Always one row.
select wait_us, has_jobs from {schema}.advance_replay(:clock_shift, :yields)
