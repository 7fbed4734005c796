-- What requests with idempotency keys have created. $1 event ids, $2 key hashes of enqueuing requests.
-- Indexes: record_key_pkey, request_key_pkey. One row.
select array(select k.seq from {schema}.record_key k where k.id = any($1)) as events,
  array(select k.made from {schema}.request_key k where k.hash = any($2) and k.made is not null) as jobs
