-- Which events a wait hears.
--
-- Events are listed by a hash of tenant, type and subject; those with one hash are a *stream*. A
-- wait without a `selection` reads one stream, and is found by its hash. Any other wait reads a
-- stream for each type and tenant that it hears, and is found by a hash with `*` for what varies.

create or replace function {schema}.subject_hash(tenant text, type text, subject text)
  returns bigint language sql immutable as $$
  select hashtextextended(subject, hashtextextended(type, hashtextextended(tenant, 0)))
$$;

-- Returns the hash by which events find a wait.
create or replace function {schema}.wait_hash(w {schema}.job_step) returns bigint
  language sql immutable as $$
  select {schema}.subject_hash(
    case when w.selection ? 'without_tenant' then '*' else w.tenant end,
    case when w.selection is not null then '*' else w.type end, w.subject)
$$;

-- Returns the types and globs that a wait names. Only a glob has a `pattern`.
create or replace function {schema}.named_types(w {schema}.job_step)
  returns table (type text, pattern text) language sql stable as $$
  select w.type::text collate "default", null
  where w.selection is null and w.type is not null and w.kind is distinct from 'children'
  union all
  select t.key, t.value from jsonb_each_text(w.selection -> 'types') t
$$;

create or replace function {schema}.hears_type(w {schema}.job_step, type text) returns boolean
  language plpgsql stable as $$
begin
  if w.selection is null then
    return w.type = type;
  end if;
  return exists (
    select from {schema}.named_types(w) t
    where hears_type.type = t.type or hears_type.type ~ t.pattern);
end
$$;

create or replace function {schema}.hears_tenant(w {schema}.job_step, tenant text) returns boolean
  language sql immutable as $$
  select tenant = w.tenant or tenant = '' and (w.selection ? 'without_tenant') is true
$$;

-- Returns the hashes of the streams that a wait reads. A glob stands for the types that are
-- declared now, which include that of every event that was fanned out.
create or replace function {schema}.wait_streams(w {schema}.job_step) returns bigint[]
  language plpgsql stable as $$
begin
  if w.selection is null then
    return array[{schema}.wait_hash(w)];
  end if;

  return array(
    select distinct {schema}.subject_hash(n.tenant, heard.type, w.subject)
    from {schema}.named_types(w) t
    cross join lateral (
      select t.type where t.pattern is null
      union all
      select d.type::text collate "default" from {schema}.event_type d
      where t.pattern is not null and d.type ~ t.pattern) heard(type)
    cross join (values (w.tenant), ('')) n(tenant)
    where {schema}.hears_tenant(w, n.tenant));
end
$$;

-- Rejects a type or glob of which no event can come.
create or replace function {schema}.check_awaited_type(wanted text, pattern text) returns void
  language plpgsql as $$
declare
  source_name text := substring(wanted from '^incoming[.]([A-Za-z0-9_-]+|[*]+)[.]');
begin
  if exists (select from {schema}.event_type t where t.type = wanted) then
    return;
  elsif pattern is not null then
    if exists (select from {schema}.event_type t where t.type ~ pattern) then
      return;
    end if;
  end if;

  -- The type of an incoming webhook is declared only with its first event.
  if exists (select from {schema}.source s
      where s.name = source_name or source_name like '*%'
        or wanted = 'incoming.**') then
    return;
  -- Without any source, `incoming` may be a prefix of the application's own.
  elsif (select s.undeclared_types from {schema}.setting s)
      and (source_name is null or not exists (select from {schema}.source)) then
    perform {schema}.check_undeclared(wanted, null) where pattern is null;
  elsif source_name not like '*%' then
    perform {schema}.refuse('PR001', 'type',
      format('type: %s names the source %s, which does not exist', wanted, source_name),
      'Check its name with `postrider sources list`. In a test, declare the type instead.');
  elsif pattern is not null then
    perform {schema}.refuse('PR001', 'type', format('type: %s matches no declared type', wanted),
      '`*` stands for one segment, and `**` for any number of them.');
  else
    perform {schema}.check_undeclared(wanted, null);
  end if;
end
$$;

-- Rejects a wait that no event could end.
create or replace function {schema}.check_selection(w {schema}.job_step) returns void
  language plpgsql as $$
declare
  problem text;
begin
  perform {schema}.check_awaited_type(t.type, t.pattern) from {schema}.named_types(w) t;
  if w.selection ? 'filter' then
    begin
      problem := {schema}.filter_verdict((w.selection ->> 'filter')::jsonpath, null);
    exception when syntax_error or data_exception or feature_not_supported then
      problem := sqlerrm;
    end;
    perform {schema}.refuse('PR002', 'filter', 'filter: ' || problem,
      'A filter is a JSON path, such as $.data.amount > 100.') where problem is not null;
  end if;
end
$$;
