-- Deletes the idempotency keys of requests after a day.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Indexes: request_key_age, request_key_pkey.
--
-- One row. `looked_at` counts the deleted keys, and `bound` is the time of the oldest of them.
with gone as (
  delete from {schema}.request_key k
  where k.hash = any(array(
    select o.hash
    from {schema}.request_key o
    where o.at >= coalesce(:scan_bound, '-infinity')
      and o.at < {now} - interval '1 day'
    order by o.at limit :rows_max for update of o skip locked))
  returning k.at
)

select count(*) as looked_at, min(at) as bound from gone
