-- Adds pairs of a type and a glob that matches it. $1 types, $2 globs.
insert into {schema}.endpoint_type (type, glob)
select distinct * from unnest($1::text[], $2::text[]) p(type, glob)
on conflict do nothing
