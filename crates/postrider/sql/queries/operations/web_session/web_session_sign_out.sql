-- Ends a panel session.
--
-- Parameters:
--   :hash  bytea  of the session's secret
--
-- No row: the session had already ended.
delete from {schema}.web_session s where s.hash = :hash returning s.token_id
