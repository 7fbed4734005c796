-- Tries to take the lock that keeps other commands from the same move.
--
-- Parameters:
--   :key  text
select pg_try_advisory_lock(:key::bigint)
