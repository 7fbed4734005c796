-- Deletes the event ids that callers supplied, once they are older than the idempotency window.
--
-- Parameters:
--   :rows_max    bigint
--   :scan_bound  timestamptz  the `bound` that the last chunk returned, or null for the first
--
-- Indexes: record_key_age, record_key_pkey.
--
-- Always one row. The caller runs this again if `looked_at` reaches `:rows_max`. `bound` is the
-- earliest `occurred_at` in this chunk, so the next scan skips the index entries of earlier chunks.
with deleted as (
  delete from {schema}.record_key k
  where k.id = any(array(
    select o.id
    from {schema}.record_key o
    where o.occurred_at >= coalesce(:scan_bound, '-infinity')
      and o.occurred_at < (
        select clock_timestamp() + :clock_shift * interval '1 microsecond' - s.idempotency_window
        from {schema}.setting s)
    order by o.occurred_at limit :rows_max for update skip locked))
  returning k.occurred_at
)

select count(*) as looked_at, min(occurred_at) as bound from deleted
