-- Opens a panel session that lasts no longer than its token, and deletes expired sessions.
--
-- Parameters:
--   :hash        bytea    of the session's secret
--   :token_id    integer
--   :lifetime_s  bigint
--
-- Indexes: the primary keys, web_session_expiry. No row: the token is not active.
with moment as (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
),

over as (
  delete from {schema}.web_session s
  using moment m
  where s.expires_at <= m.now
)

insert into {schema}.web_session (hash, token_id, created_at, expires_at)
select :hash, t.id, m.now, least(m.now + :lifetime_s * interval '1 second', t.expires_at)
from {schema}.access_token t, moment m
where t.id = :token_id and t.revoked_at is null and t.expires_at > m.now
returning expires_at
