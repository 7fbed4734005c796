-- Tries for leadership without waiting: a backend that waits for a lock in a SELECT keeps its
-- snapshot and holds back vacuum.
select pg_try_advisory_lock({duty_key})
