-- Reserves an idempotency key, waiting for any uncommitted transaction that holds it.
-- $1 key hash, $2 request hash, $3 clock shift in microseconds.
-- Index: request_key_pkey. No row: the key is already used.
insert into {schema}.request_key (hash, request, at)
values ($1, $2, now() + $3 * interval '1 microsecond')
on conflict (hash) do nothing returning hash
