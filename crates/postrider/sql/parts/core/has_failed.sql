-- Decides whether a finished job was discarded because it failed, which is an incident. Any other
-- end is one that somebody has asked for.
--
-- This is the predicate of the index job_failed, in `src/migrate.rs`, and must stay the same. It
-- agrees with `reason_of` on the rows of older releases.
--
-- Takes:
--   {job}  a row of `job_history`
--
-- Gives a condition.
({job}.state = 'discarded' and coalesce(
  {job}.ended_because in ('failed', 'timed_out', 'crashed', 'unreachable'),
  {job}.last_error not in ('expired before it started', '[erased]', 'the endpoint was deleted')
    and not starts_with({job}.last_error, 'the endpoint is disabled: ')))
