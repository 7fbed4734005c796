-- Marks an ended session as that of a single run, for `engine_downtime.sql`.
--
-- Parameters:
--   :session  uuid
--
-- Index: session_pkey. No rows.
update {schema}.session s
set is_single_run = true
where s.id = :session and s.ended_at is not null
