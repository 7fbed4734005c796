-- Subscription and endpoint filters: whether an event matches, and what the check may cost.
--
-- A statement cannot put a timeout on its own JSON path evaluation, so the cost is estimated
-- beforehand from the path and the event.

-- Estimates a filter's complexity. `lists` is 1 if it scans each array once, 2 if it compares every
-- item of one array with every item of another, and so on. `levels` is the nesting depth of `.**`.
-- Sibling conditions do not add up.
create or replace function {schema}.filter_work(
  filter jsonpath, out lists integer, out levels integer) language plpgsql immutable as $$
declare
  sign text;
  -- For each open parenthesis: the cost of the current condition, and the maximum so far.
  lists_here integer[] := '{0}';
  lists_most integer[] := '{0}';
  levels_here integer[] := '{0}';
  levels_most integer[] := '{0}';
  -- Whether the current condition already refers to the current item (`@`). The first reference is
  -- free, because it amounts to one pass over the array.
  has_item boolean[] := '{false}';
  is_filter boolean[] := '{false}';
  depth integer := 1;
begin
  for sign in
    select m[1] from regexp_matches(regexp_replace(filter::text, '"([^"\\]|\\.)*"', '', 'g'),
      '(\.\*\*|\?\(|[()$@]|&&|\|\|)', 'g') m
  loop
    if sign in ('(', '?(') then
      depth := depth + 1;
      lists_here[depth] := 0;
      lists_most[depth] := 0;
      levels_here[depth] := 0;
      levels_most[depth] := 0;
      has_item[depth] := sign = '(' and has_item[depth - 1];
      is_filter[depth] := sign = '?(';
    elsif sign = ')' then
      depth := depth - 1;
      lists_here[depth] :=
        lists_here[depth] + greatest(lists_here[depth + 1], lists_most[depth + 1]);
      levels_here[depth] :=
        levels_here[depth] + greatest(levels_here[depth + 1], levels_most[depth + 1]);
      has_item[depth] := has_item[depth] or not is_filter[depth + 1] and has_item[depth + 1];
    elsif sign = '@' and not has_item[depth] then
      has_item[depth] := true;
    elsif sign in ('$', '@') then
      lists_here[depth] := lists_here[depth] + 1;
    elsif sign = '.**' then
      levels_here[depth] := levels_here[depth] + 1;
    else
      lists_most[depth] := greatest(lists_most[depth], lists_here[depth]);
      levels_most[depth] := greatest(levels_most[depth], levels_here[depth]);
      lists_here[depth] := 0;
      levels_here[depth] := 0;
      has_item[depth] := false;
    end if;
  end loop;

  lists := greatest(lists_here[1], lists_most[1], 1);
  levels := greatest(levels_here[1], levels_most[1]);
end
$$;

-- Returns whether a filter might delay a fan-out by about a second: ten million comparisons, or
-- five million steps between nesting levels. Few filters reach this check.
create or replace function {schema}.filter_takes_long(filter jsonpath, event jsonb) returns boolean
  language plpgsql stable as $$
declare
  path text := filter::text;
  work record := {schema}.filter_work(filter);
  -- No value is stored in less than four bytes.
  items numeric := pg_column_size(event) / 4;
begin
  if work.levels > 1 and (items * 8 ^ (work.levels - 1) > 5000000 or event @? '$.**{17}') then
    return true;
  elsif work.lists = 1 or (items / work.lists) ^ work.lists <= 10000000 then
    return false;
  elsif path !~ '@|\.\*|keyvalue' then
    -- The path uses only fields and indexes from the root, so their items can be counted.
    select count(*) into items
      from (select distinct m[1] as part
        from regexp_matches(path, '(\$(?:\."(?:[^"\\]|\\.)*"|\[[0-9*]+\])*)', 'g') m) p
      cross join jsonb_path_query(event, (p.part || '[*]')::jsonpath, '{}', true);
  elsif path !~ '\.\*|keyvalue' then
    select coalesce(sum(n::integer), 0) into items
      from jsonb_path_query(event, 'strict $.** ? (@.type() == "array").size()') n;
  end if;

  return (items / work.lists) ^ work.lists > 10000000;
end
$$;

-- Returns whether a filter has a regular expression with lookaround (`(?=`) or a backreference
-- (`\1`). PostgreSQL may backtrack over those from every position in a string.
create or replace function {schema}.filter_looks_around(filter jsonpath) returns boolean
  language sql immutable as $$
  select exists (
    select from regexp_matches(filter::text, ' like_regex ("(?:[^"\\]|\\.)*")', 'g') m
    cross join lateral (select m[1]::jsonb #>> '{}' as pattern) p
    where p.pattern ~ '\(\?<?[=!]' or replace(p.pattern, '\\', '') ~ '\\[1-9]')
$$;

-- Returns null if the event matches, 'no' if it does not, or else the reason the filter failed. The
-- path's first result decides: false, null or no result means no. Errors are returned as text
-- because they must not fail the fan-out. Only filtered subscriptions pay for the subtransaction,
-- and only potentially expensive filters get a cost estimate.
--
-- With a null event, returns the reason, if any, to reject this filter for a new subscription.
-- SECURITY DEFINER, so that an engine needs no grants on the helpers.
create or replace function {schema}.filter_verdict(filter jsonpath, event jsonb) returns text
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
declare
  first jsonb;
  path text := filter::text;
begin
  if event is null then
    -- Each event and each list of subscriptions prints the filter.
    return case when octet_length(path) > 16384 then
      'its numbers have too many digits when written out, as 1e131000 has'
      when ({schema}.filter_work(filter)).levels > 1 then
      'it nests recursive wildcards (`.**`), which takes too long'
      when ({schema}.filter_work(filter)).lists > 3 then
      'it compares the items of more than three lists with each other, which takes too long'
      when {schema}.filter_looks_around(filter) then
      'its `like_regex` uses lookaround (`(?=`) or a backreference (`\1`), which takes too long'
        end;
  elsif (path like '%.**%.**%' or path ~ '\?\(.*\$.*\?\(.*\$.*\?\(.*\$'
      or pg_column_size(event) > 2500 and path ~ '\?\(.*\$'
      or pg_column_size(event) > 25000 and path ~ '[=<>+*/%-] [$@(]')
    and {schema}.filter_takes_long(filter, event) then
    return 'filter: it would take too long, because it scans this event repeatedly';
  elsif pg_column_size(event) > 500 and path like '% like_regex %'
    and {schema}.filter_looks_around(filter) then
    return 'filter: its `like_regex` would take too long, due to lookaround or a backreference';
  end if;

  first := jsonb_path_query_first_tz(event, filter);
  return case when first is null or first in ('false', 'null') then 'no' end;
exception when data_exception or program_limit_exceeded or feature_not_supported then
  return 'filter: ' || sqlerrm;
end
$$;

-- Returns an event's data without the members that none of the filters names. Each filter gets a
-- copy of the data, which for 25 MB takes far longer than to evaluate it.
create or replace function {schema}.data_for_filters(data jsonb, filters jsonpath[]) returns jsonb
  language plpgsql stable set search_path = pg_catalog, pg_temp as $$
declare
  paths text := array_to_string(filters, ' ');
  -- A printed path quotes every name as a JSON string.
  quoted constant text := '"(?:[^"\\]|\\.)*"';
  names text[] := array(select distinct m[1]::jsonb #>> '{}'
    from regexp_matches(paths, quoted, 'g') m);
begin
  if regexp_replace(paths, quoted, '', 'g') ~ '\.\*|keyvalue' then
    return data;
  elsif not 'data' = any(names) then
    return null;
  end if;

  -- A stored value would be decompressed again for each name.
  data := data #> '{}';
  if jsonb_typeof(data) <> 'object' then
    return data;
  end if;
  return (select coalesce(jsonb_object_agg(n.name, data -> n.name), '{}') from unnest(names) n(name)
    where data ? n.name);
end
$$;
