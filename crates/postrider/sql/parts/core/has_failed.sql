-- Decides whether a finished job was discarded because it failed. A job that was cancelled, has
-- expired, was erased or has lost its endpoint did not fail: somebody has asked for that end.
--
-- Version 0.3.0 and earlier ones store no `ended_because`. For their rows the error's text decides,
-- as it does in `reason_of`.
--
-- This is the predicate of the index job_failed, in `src/migrate.rs`, and must stay the same.
--
-- Takes:
--   {job}  a row of `job_history`
--
-- Gives a condition.
({job}.state = 'discarded' and coalesce(
  {job}.ended_because in ('failed', 'timed_out', 'crashed', 'unreachable'),
  {job}.last_error not in ('expired before it started', '[erased]', 'the endpoint was deleted')
    and not starts_with({job}.last_error, 'the endpoint is disabled: ')))
