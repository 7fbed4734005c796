-- Revokes a person's token, which also ends its web sessions.
--
-- Parameters:
--   :hash  bytea  the hash of the person's identity
--
-- Index: a_token_is_known_by_its_hash. No row: the person has no active token.
update {schema}.access_token t
set revoked_at = clock_timestamp() + :clock_shift * interval '1 microsecond'
where t.hash = :hash and t.revoked_at is null
returning t.id
