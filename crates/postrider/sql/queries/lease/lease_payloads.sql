-- Reads large payloads of a lease without locking: as many as fit the size limit, but at least one.
-- $1 token, $2 jobs, $3 maximum bytes. Indexes: job_pkey, event_is_one of the day's partition.
-- Returns jobs in id order. No row: none of the jobs is held under the token.
select p.id, p.data, p.body, p.arguments
from (
  select j.id, e.data, e.body, j.arguments, z.size, sum(z.size) over (order by j.id) as total
  from {schema}.job j
  left join {schema}.event_at(j.event_seq, j.event_occurred_at) e on true
  cross join lateral (
    -- Wrapping a value in an array yields its uncompressed size.
    select coalesce(octet_length(e.body), pg_column_size(array[coalesce(e.data, j.arguments)])) as size) z
  where j.id = any($2) and j.lease_token = $1) p
where p.total <= $3 or p.total = p.size
order by p.id
