-- Releases a stream, if the session owns it. A null `rank` marks the stream as without an owner.
-- Its next owner, even if that is the same session, waits for the jobs that still run.
--
-- Parameters:
--   :session       uuid
--   :subscription  integer
--
-- Index: stream_pkey. No row: the session is not the owner.
update {schema}.stream s
set rank = null, cleared_on = null
where s.subscription_id = :subscription and s.session_id = :session
returning s.subscription_id
