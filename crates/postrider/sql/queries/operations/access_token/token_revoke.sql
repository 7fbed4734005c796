-- Revokes a token, which also ends its web sessions.
--
-- Parameters:
--   :name  text
--
-- Index: token_name_is_unique. No row: no active token has that name.
update {schema}.access_token t
set revoked_at = clock_timestamp() + :clock_shift * interval '1 microsecond'
where t.name = :name and t.revoked_at is null
returning t.id
