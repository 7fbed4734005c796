-- Notes the timers that a session's code declares.
--
-- Parameters:
--   :session  uuid
--   :timers   jsonb  an array, as in a plan file
--
-- Index: session_pkey. No row.
update {schema}.session set timers = :timers where id = :session
