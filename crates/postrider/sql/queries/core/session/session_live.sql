-- Tells whether a session is live, which means that it has not ended.
--
-- Parameters:
--   :session  uuid
--
-- Index: session_pkey. Always one row.
select exists (select from {schema}.session where id = :session and ended_at is null) as live
