-- Finds the token with which a panel session was opened.
--
-- Parameters:
--   :hash  bytea  of the session's secret
--
-- Indexes: the primary keys. No row: the session is unknown or expired, or its token is revoked.
select t.id, t.name, t.role, s.expires_at
from {schema}.web_session s
join {schema}.access_token t on t.id = s.token_id
where s.hash = :hash
  and t.revoked_at is null
  and s.expires_at > clock_timestamp() + :clock_shift * interval '1 microsecond'
