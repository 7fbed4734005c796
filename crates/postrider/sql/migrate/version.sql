-- Returns the last applied migration and the function revision. The revision is 0 after a schema
-- rename, because the functions contain the name. `to_jsonb` reads columns that older schemas lack.
-- Compatible migrations above the last that this program knows are not counted.
select greatest(0, (select max(m.version) from {schema}.migration m),
    (select (to_jsonb(f) ->> 'schema_version')::integer from {schema}.function_set f),
    (select least({last}, coalesce((to_jsonb(f) ->> 'applied_version')::integer, 0))
      from {schema}.function_set f)) as version,
  coalesce((select f.revision from {schema}.function_set f
    where coalesce(to_jsonb(f) ->> 'schema_name', {schema_literal}) = {schema_literal}), 0)
    as revision
