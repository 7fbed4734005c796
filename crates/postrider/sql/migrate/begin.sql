-- Creates the schema and its version tables. The schema may have been created beforehand, for a
-- role that cannot create schemas.
do $$
begin
  if to_regnamespace({schema_literal}) is null then
    create schema {schema};
  end if;
  if (select pg_has_role(n.nspowner, 'usage') from pg_namespace n
      where n.oid = to_regnamespace({schema_literal})) then
    revoke all on schema {schema} from public;
  end if;
end
$$;
create table if not exists {schema}.migration (
  version integer primary key,
  name text not null,
  applied_at timestamptz not null default clock_timestamp()
);
create table if not exists {schema}.function_set (
  only_row boolean primary key default true,
  revision integer not null,
  constraint there_is_one_row check (only_row)
);
insert into {schema}.function_set (revision) values (0) on conflict do nothing;
