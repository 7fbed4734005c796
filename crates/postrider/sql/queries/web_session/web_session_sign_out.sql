-- Ends a session. $1 hash. No row: it was over.
delete from {schema}.web_session s where s.hash = $1 returning s.token_id
