-- The key of the hashes of tokens and sessions. Always one row.
select k.key from {schema}.access_key k
