-- Reads large payloads of a lease in id order, without locking: as many as fit the size limit, but
-- at least one.
--
-- Parameters:
--   :token      bigint    the lease
--   :ids        bigint[]  the jobs whose payloads are wanted
--   :bytes_max  bigint    the limit of their total size
--
-- Indexes: job_pkey, job_batches, event_is_one of the day's partition.
--
-- No row: none of the jobs is leased under the token.
-- Frequent: keeps its plan behind a pooler.
select p.id, p.data, p.body, p.arguments
from (
  select j.id, e.data, e.body, j.arguments, measured.size,
    sum(measured.size) over (order by j.id) as total
  from (
    select {jobs_in_row(row => j)}, j.arguments
    from {schema}.job j
    where j.id = any({rows_of_jobs(ids => :ids)}) and j.lease_token = :token) j
  left join {schema}.event_at(j.event_seq, j.event_occurred_at) e on true
  cross join lateral (
    -- Wrapping a value in an array yields its uncompressed size. A payload of over 256 kB as stored
    -- counts as the whole limit and is sent alone. Measuring it would decompress it again for each
    -- response until its turn came.
    select coalesce(
      octet_length(e.body),
      case
        when pg_column_size(e.data) > 262144 then :bytes_max
        else pg_column_size(array[coalesce(e.data, j.arguments)])
      end) as size) measured
  where j.id = any(:ids)) p
-- The second condition admits the first payload, however large it is.
where p.total <= :bytes_max or p.total = p.size
order by p.id
