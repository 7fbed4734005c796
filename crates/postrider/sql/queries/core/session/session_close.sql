-- Closes a session gracefully. Its rows of `registration`, which say what it has handled, stay
-- until `session_forget` deletes them. So `alert_stalled` can tell a restart from a missing
-- handler.
--
-- Parameters:
--   :session  uuid
--
-- Index: session_pkey.
update {schema}.session
set ended_at = clock_timestamp(), end_reason = 'stopped'
where id = :session and ended_at is null
