-- Tries to take the session-level lock that allows one demo per database.
select pg_try_advisory_lock(hashtextextended('postrider demo', 0))
