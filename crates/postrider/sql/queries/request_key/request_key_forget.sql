-- Deletes keys of requests after a day. $1 maximum rows, $2 clock shift in microseconds.
-- Indexes: request_key_age, request_key_pkey. One row.
with gone as (
  delete from {schema}.request_key k
  where k.hash = any(array(
    select o.hash from {schema}.request_key o
    where o.at < now() + $2 * interval '1 microsecond' - interval '1 day'
    order by o.at limit $1 for update of o skip locked))
  returning 1)
select count(*) as looked_at from gone
