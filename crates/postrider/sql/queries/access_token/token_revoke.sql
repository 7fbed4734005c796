-- Revokes a token, which also ends its sessions. $1 name, $2 clock shift in microseconds.
-- Index: token_name_is_unique. No row: no active token has that name.
update {schema}.access_token t set revoked_at = clock_timestamp() + $2 * interval '1 microsecond'
where t.name = $1 and t.revoked_at is null
returning t.id
