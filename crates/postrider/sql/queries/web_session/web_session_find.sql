-- The holder of a panel session. $1 hash, $2 clock shift in microseconds. Indexes: the primary
-- keys.
-- No row: the session is unknown or expired, or its token is revoked.
select t.id, t.name, t.role, s.expires_at
from {schema}.web_session s join {schema}.access_token t on t.id = s.token_id
where s.hash = $1 and t.revoked_at is null
  and s.expires_at > clock_timestamp() + $2 * interval '1 microsecond'
