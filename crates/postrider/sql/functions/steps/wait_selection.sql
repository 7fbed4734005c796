-- Decides which events a wait *hears*, which means that their tenant and type fit it. `w` is always
-- the wait's row of `job_step`. The checks at the end run when a wait is stored, and the other
-- functions serve the search for its event (`wait_search.sql`).
--
-- Most waits hear one type in their job's tenant. Any other wait has a `selection`, an object with:
--
--   types           an object from each type to null, and from each glob to its regular expression
--   filter          optional: a JSON path that the event must match
--   without_tenant  optional: the wait also hears events that have no tenant
--
-- `listed_event` has the awaited events by a hash of their tenant, type and subject. Here, the
-- events with one such hash are called a *stream*. A wait reads one stream for each tenant and type
-- that it hears: with two types and `without_tenant`, a tenant's wait reads four.

-- Returns the hash of the stream with this tenant, type and subject.
create or replace function {schema}.subject_hash(tenant text, type text, subject text)
  returns bigint language sql immutable as $$
  select hashtextextended(subject, hashtextextended(type, hashtextextended(tenant, 0)))
$$;

-- Returns the hash by which new events find the wait `w`. Without a selection it is the hash of the
-- wait's only stream. A selection puts `*` in place of the type, and with `without_tenant` also in
-- place of the tenant.
create or replace function {schema}.wait_hash(w {schema}.job_step) returns bigint
  language sql immutable as $$
  select {schema}.subject_hash(
    case when w.selection ? 'without_tenant' then '*' else w.tenant end,
    case when w.selection is not null then '*' else w.type end,
    w.subject)
$$;

-- Returns the types and globs that the wait `w` names. Only a glob has a `pattern`, which is its
-- regular expression.
create or replace function {schema}.named_types(w {schema}.job_step)
  returns table (type text, pattern text) language sql stable as $$
  select w.type::text collate "default", null
  where w.selection is null and w.type is not null and w.kind is distinct from 'children'
  union all
  select t.key, t.value from jsonb_each_text(w.selection -> 'types') t
$$;

-- Returns whether the wait `w` hears events of this type.
create or replace function {schema}.hears_type(w {schema}.job_step, type text) returns boolean
  language plpgsql stable as $$
begin
  if w.selection is null then
    return w.type = type;
  end if;

  return exists (
    select
    from {schema}.named_types(w) t
    where hears_type.type = t.type or hears_type.type ~ t.pattern);
end
$$;

-- Returns whether the wait `w` hears events of this tenant.
create or replace function {schema}.hears_tenant(w {schema}.job_step, tenant text) returns boolean
  language sql immutable as $$
  select tenant = w.tenant or (tenant = '' and (w.selection ? 'without_tenant') is true)
$$;

-- Returns the hashes of the streams that the wait `w` reads. A glob stands for the matching types
-- that are declared now. Those include the type of every event that was fanned out.
create or replace function {schema}.wait_streams(w {schema}.job_step) returns bigint[]
  language plpgsql stable as $$
begin
  if w.selection is null then
    return array[{schema}.wait_hash(w)];
  end if;

  return array(
    select distinct {schema}.subject_hash(tenants.tenant, heard.type, w.subject)
    from {schema}.named_types(w) named
    cross join lateral (
      select named.type where named.pattern is null
      union all
      select declared.type::text collate "default"
      from {schema}.event_type declared
      where named.pattern is not null and declared.type ~ named.pattern) heard(type)
    cross join (values (w.tenant), ('')) tenants(tenant)
    where {schema}.hears_tenant(w, tenants.tenant));
end
$$;

-- Rejects the type or glob `wanted` if no event can have it. `pattern` is null unless it is a glob.
create or replace function {schema}.check_awaited_type(wanted text, pattern text) returns void
  language plpgsql as $$
declare
  -- The types of incoming webhooks start with `incoming.SOURCE.`.
  source_name text := substring(wanted from '^incoming[.]([A-Za-z0-9_-]+|[*]+)[.]');
begin
  if exists (select from {schema}.event_type t where t.type = wanted) then
    return;
  elsif pattern is not null then
    if exists (select from {schema}.event_type t where t.type ~ pattern) then
      return;
    end if;
  end if;

  -- No declared type fits. But the type of an incoming webhook is declared only with its first
  -- event, so it is enough that the source exists.
  if {names_incoming_source(type => wanted, source_name => source_name)} then
    return;

  -- The setting allows undeclared types, but not those that name a missing source. If there is no
  -- source at all, `incoming` may be the application's own prefix, and is allowed too.
  -- `check_undeclared` then still rejects a reserved or malformed type.
  elsif (select s.undeclared_types from {schema}.setting s)
    and (source_name is null or not {has_incoming_sources})
  then
    perform {schema}.check_undeclared(wanted, null) where pattern is null;

  -- The other branches only choose the error. The first is for a type that names one source. It is
  -- not taken if `source_name` is null or a wildcard.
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

-- Rejects a wait that no event could end, because of its types or an invalid filter.
create or replace function {schema}.check_selection(w {schema}.job_step) returns void
  language plpgsql as $$
declare
  problem text;
begin
  perform {schema}.check_awaited_type(t.type, t.pattern) from {schema}.named_types(w) t;

  if w.selection ? 'filter' then
    begin
      -- With a null event, `filter_verdict` returns what is wrong with the filter itself.
      problem := {schema}.filter_verdict((w.selection ->> 'filter')::jsonpath, null);
    exception when syntax_error or data_exception or feature_not_supported then
      problem := sqlerrm;
    end;

    perform {schema}.refuse('PR002', 'filter', 'filter: ' || problem,
        'A filter is a JSON path, such as $.data.amount > 100.')
      where problem is not null;
  end if;
end
$$;
