-- Revokes the access that PUBLIC gets to new functions and types by default.
do $$
declare
  kind record;
begin
  execute 'revoke all on all functions in schema ' || {schema_literal} || ' from public';
  execute 'revoke all on all tables in schema ' || {schema_literal} || ' from public';
  execute 'revoke all on all sequences in schema ' || {schema_literal} || ' from public';
  for kind in
    select t.typname from pg_catalog.pg_type t
    where t.typnamespace = {schema_literal}::regnamespace and (t.typtype in ('d', 'e') or t.typname = 'job_batch')
  loop
    execute format('revoke all on type %s.%I from public', {schema_literal}, kind.typname);
  end loop;
end
$$;
update {schema}.function_set set revision = {revision}, schema_name = {schema_literal};
select {schema}.watch_renew();
select {schema}.adopt_renew();
select {schema}.citus_renew();
