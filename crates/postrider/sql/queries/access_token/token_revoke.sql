-- Revokes the token of a name; its sessions end with it. $1 name, $2 clock shift in microseconds.
-- No row: none of that name is in force. Index: token_name_is_unique.
update {schema}.access_token t set revoked_at = clock_timestamp() + $2 * interval '1 microsecond'
where t.name = $1 and t.revoked_at is null
returning t.id
