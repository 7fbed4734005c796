-- Runs one batch of a replay. $1 clock shift in microseconds, $2 whether to yield to live traffic.
-- Index: replay_unfinished. Always one row.
select wait_us, has_jobs from {schema}.advance_replay($1, $2)
