-- Tags a connection with its process's number, which also begins the ids of that process's
-- sessions. `silent_end.sql` uses the tag to terminate the connections of an expired session.
select pg_advisory_lock_shared({mark_class}, {mark})
