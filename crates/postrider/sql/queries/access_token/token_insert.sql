-- Creates a token. $1 name, $2 role, $3 hash, $4 lifetime in seconds, $5 clock shift in
-- microseconds, $6 the handlers that its workers may stand in for.
-- No row: an active token has that name.
with moment as (select clock_timestamp() + $5 * interval '1 microsecond' as now)
insert into {schema}.access_token (name, role, hash, created_at, expires_at, handles)
select $1, $2, $3, m.now, m.now + $4 * interval '1 second', $6 from moment m
on conflict (name) where revoked_at is null do nothing
returning id, name, role, created_at, expires_at, revoked_at, used_at
