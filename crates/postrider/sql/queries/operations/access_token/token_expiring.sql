-- Lists the tokens that were used within the last week and have expired, or will expire within two
-- weeks. Tokens that last a day or less, such as those of people who sign in, are left out, because
-- they are meant to expire soon.
--
-- Scans the few tokens. No row: no token needs replacing.
with moment as (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
)
select t.name, (extract(epoch from t.expires_at - m.now) * 1000)::bigint as left_ms
from {schema}.access_token t, moment m
where t.revoked_at is null
  and t.used_at > m.now - interval '7 days'
  and t.expires_at < m.now + interval '14 days'
  and t.expires_at > t.created_at + interval '1 day'
order by t.expires_at limit 100
