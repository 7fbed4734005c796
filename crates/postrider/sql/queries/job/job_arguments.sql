-- The arguments of enqueued jobs, for a list. $1 job ids, $2 maximum size of their text in bytes.
-- Indexes: the primary keys of job and job_history, one probe per job. No row: no arguments, or larger ones.
select n.id, j.arguments
from unnest($1) n(id) cross join lateral (
  select j.arguments from {schema}.job j where j.id = n.id
  union all
  select h.arguments from {schema}.job_history h where h.id = n.id
  limit 1) j
-- The cheapest size first: stored, decompressed, as text.
where case when pg_column_size(j.arguments) > $2 / 2 then false
  when pg_column_size(j.arguments #> '{}') > $2 then false
  else octet_length(j.arguments::text) <= $2 end
