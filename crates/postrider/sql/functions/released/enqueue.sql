-- Takes over from the `enqueue` of earlier releases: up to version 0.1.1 it lacks the parameter
-- `headers`, and up to 0.3.0 the deadline.
--
-- Such a function is renamed and not dropped, because calls may be under way, and views and
-- functions of the application may depend on it. The roles that may call it are granted the new
-- `enqueue` in the same transaction.
do $$
declare
  -- The parameters that both earlier functions have.
  shared constant text := 'text, jsonb, timestamptz, interval, text, integer, text, text, text[],
    text[], interval, interval, interval, integer';
  former record;
  allowed record;
begin
  for former in
    select to_regprocedure(format('%s.enqueue(%s)', {schema_literal}, f.parameters)) as function,
      f.new_name
    from (values
      (shared, 'enqueue_without_headers'),
      (shared || ', jsonb', 'enqueue_without_deadline')) f(parameters, new_name)
  loop
    continue when former.function is null;

    if to_regproc({schema_literal} || '.' || former.new_name) is not null then
      -- The function was renamed before, and the earlier release has installed it again. It can
      -- after a schema-only dump was restored, because that lacks the rows that lock it out.
      execute format('drop function %s', former.function);
      continue;
    end if;

    execute format('alter function %s rename to %I', former.function, former.new_name);

    -- The grantee 0 is PUBLIC.
    for allowed in
      select a.grantee::regrole as role, a.is_grantable
      from pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
      where p.oid = former.function and a.grantee <> 0
    loop
      execute format('grant execute on function %s.enqueue to %s %s', {schema_literal},
        allowed.role, case when allowed.is_grantable then 'with grant option' end);
    end loop;
  end loop;
end
$$;

-- The two renamed functions, which now only call `enqueue`.
create or replace function {schema}.enqueue_without_headers(
  kind text, arguments jsonb default '{}', run_at timestamptz default null,
  delay interval default null, priority text default null, max_attempts integer default null,
  tenant text default '', key text default null, unique_by text[] default null,
  unique_states text[] default '{pending}', unique_for interval default null,
  debounce interval default null, debounce_max interval default null,
  batch_position integer default null, out job_id bigint, out result text)
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  select * into job_id, result
  from {schema}.enqueue(kind, arguments, run_at, delay, priority, max_attempts, tenant, key,
    unique_by, unique_states, unique_for, debounce, debounce_max, batch_position);
end
$$;

create or replace function {schema}.enqueue_without_deadline(
  kind text, arguments jsonb default '{}', run_at timestamptz default null,
  delay interval default null, priority text default null, max_attempts integer default null,
  tenant text default '', key text default null, unique_by text[] default null,
  unique_states text[] default '{pending}', unique_for interval default null,
  debounce interval default null, debounce_max interval default null,
  batch_position integer default null, headers jsonb default null, out job_id bigint,
  out result text)
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  select * into job_id, result
  from {schema}.enqueue(kind, arguments, run_at, delay, priority, max_attempts, tenant, key,
    unique_by, unique_states, unique_for, debounce, debounce_max, batch_position, headers);
end
$$;
