-- Takes over from the `set_timer` and `timer_preview` of version 0.3.0, which lack `expires_after`.

-- `set_timer` is renamed and not dropped, because functions of the application may depend on it.
do $$
declare
  former regprocedure := to_regprocedure(format('%s.set_timer(%s)', {schema_literal},
    'text, regclass, text, interval, interval, text, text, text, boolean, boolean'));
begin
  if former is null then
    return;
  elsif to_regproc({schema_literal} || '.set_timer_without_expiry') is null then
    execute format('alter function %s rename to set_timer_without_expiry', former);
  else
    -- Version 0.3.0 has installed its function again. It can after a schema-only dump was restored,
    -- because that lacks the row with the functions' revision.
    execute format('drop function %s', former);
  end if;
end
$$;

create or replace function {schema}.set_timer_without_expiry(
  kind text, relation regclass, time_column text, before interval default null,
  after interval default null, key text default null, tenant text default '',
  time_zone text default 'UTC', include_past boolean default false,
  existing_rows boolean default true)
  returns text language sql set search_path = pg_catalog, pg_temp as $$
  select {schema}.set_timer(kind, relation, time_column, before, after, key, tenant, time_zone,
    include_past, existing_rows, expires_after => null)
$$;

create or replace function {schema}.timer_preview(
  kind text, relation regclass, time_column text, before interval, after interval, key text,
  tenant text, time_zone text, include_past boolean)
  returns text[] language sql security definer set search_path = pg_catalog, pg_temp as $$
  select {schema}.timer_preview(kind, relation, time_column, before, after, key, tenant, time_zone,
    include_past, expires_after => null)
$$;
