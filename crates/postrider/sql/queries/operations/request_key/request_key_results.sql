-- Finds what requests with idempotency keys have created, for the search by such a key. `events`
-- has the seqs of the events, and `jobs` the ids of the jobs.
--
-- Parameters:
--   :event_ids   uuid[]
--   :key_hashes  bytea[]  of requests that enqueue
--
-- Indexes: record_key_pkey, request_key_pkey. One row.
select array(select k.seq from {schema}.record_key k where k.id = any(:event_ids)) as events,
  array(
    select k.made
    from {schema}.request_key k
    where k.hash = any(:key_hashes) and k.made is not null) as jobs
