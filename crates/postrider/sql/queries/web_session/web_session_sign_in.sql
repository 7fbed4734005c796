-- Opens a panel session that lasts no longer than its token, and deletes expired sessions.
-- $1 session hash, $2 token id, $3 lifetime in seconds, $4 clock shift in microseconds.
-- Indexes: the primary keys, web_session_expiry. No row: the token is not active.
with moment as (
  select clock_timestamp() + $4 * interval '1 microsecond' as now
), over as (
  delete from {schema}.web_session s using moment m where s.expires_at <= m.now
)
insert into {schema}.web_session (hash, token_id, created_at, expires_at)
select $1, t.id, m.now, least(m.now + $3 * interval '1 second', t.expires_at)
from {schema}.access_token t, moment m
where t.id = $2 and t.revoked_at is null and t.expires_at > m.now
returning expires_at
