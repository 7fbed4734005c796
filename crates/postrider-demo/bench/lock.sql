-- Tries to take the session-level lock that allows one benchmark per database.
select pg_try_advisory_lock(hashtextextended('postrider bench', 0))
