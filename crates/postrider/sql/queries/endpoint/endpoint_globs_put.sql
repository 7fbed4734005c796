-- Sets an endpoint's globs. $1 endpoint, $2 tenant, $3 globs. Index: endpoint_glob_of_endpoint.
with gone as (
  delete from {schema}.endpoint_glob g where g.endpoint_id = $1 and g.glob <> all($3)
)
insert into {schema}.endpoint_glob (tenant, glob, endpoint_id)
select $2, g, $1 from unnest($3) g
on conflict do nothing
