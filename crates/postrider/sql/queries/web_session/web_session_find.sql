-- Whose session this is. $1 hash, $2 clock shift in microseconds. No row: nobody's, or it is over, or its
-- token is revoked. Indexes: the primary keys.
select t.id, t.name, t.role, s.expires_at
from {schema}.web_session s join {schema}.access_token t on t.id = s.token_id
where s.hash = $1 and t.revoked_at is null
  and s.expires_at > clock_timestamp() + $2 * interval '1 microsecond'
