-- Frees the hash of a person's revoked token for a new token. Renewing the revoked token instead
-- would bring its web sessions back.
--
-- Parameters:
--   :hash  bytea  the hash of the person's identity
--
-- Index: a_token_is_known_by_its_hash. No row: the person has no revoked token.
update {schema}.access_token t
set hash = sha256(t.hash || int4send(t.id))
where t.hash = :hash and t.revoked_at is not null
returning t.id
