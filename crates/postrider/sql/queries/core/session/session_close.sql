-- Closes a session gracefully. Its registrations stay until session_forget, so that alert_stalled
-- can tell a restart from a missing handler.
--
-- Parameters:
--   :session  uuid
--
-- Index: session_pkey.
update {schema}.session
set ended_at = clock_timestamp(), end_reason = 'stopped'
where id = :session and ended_at is null
