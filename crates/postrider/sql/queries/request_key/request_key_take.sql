-- Takes the key of a request; waits for whoever has it and has not committed. $1 hash, $2 hash of the
-- request, $3 clock shift in microseconds. Index: request_key_pkey. No row: it was taken before.
insert into {schema}.request_key (hash, request, at)
values ($1, $2, now() + $3 * interval '1 microsecond')
on conflict (hash) do nothing returning hash
