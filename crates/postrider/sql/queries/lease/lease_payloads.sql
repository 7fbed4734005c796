-- Reads what jobs of a lease are about where that is stored large: as many as fit into one answer, which only a
-- single job may pass. Nothing is locked meanwhile.
-- $1 token, $2 jobs, $3 most bytes. Indexes: job_pkey, event_is_one of the day's partition.
-- Returns the jobs that fit, in the order of their ids; when there is none, none of them is held under the token.
select p.id, p.data, p.body, p.arguments
from (
  select j.id, e.data, e.body, j.arguments, z.size, sum(z.size) over (order by j.id) as total
  from {schema}.job j
  left join lateral (
    select * from {schema}.event e
    where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at limit 1) e on true
  cross join lateral (
    -- Within an array a value is as large as it is when it is read.
    select coalesce(octet_length(e.body), pg_column_size(array[coalesce(e.data, j.arguments)])) as size) z
  where j.id = any($2) and j.lease_token = $1) p
where p.total <= $3 or p.total = p.size
order by p.id
