-- Subscription and endpoint filters: whether an event matches, and what the check may cost.
--
-- A filter is a JSON path that the fan-out evaluates on each event, through `filter_verdict`. A
-- slow one would delay all other events, and a statement cannot put a timeout on a part of itself.
-- So the cost is estimated beforehand from the path and the event, and a costly filter counts as
-- failed.

-- Estimates the cost of a filter from its text. `lists` is the number of nested loops over arrays,
-- and `levels` the number of nested `.**`. For example:
--
--   $.data.a[*] ? (@ > 5)             lists = 1: one pass over `a`
--   $.data.a[*] ? (@ == $.data.b[*])  lists = 2: one pass over `b` for each item of `a`
--
-- Costs add up within one condition. Of the conditions that `&&` or `||` join, the highest counts.
create or replace function {schema}.filter_work(
  filter jsonpath, out lists integer, out levels integer) language plpgsql immutable as $$
declare
  token text;
  -- The arrays are stacks, with an entry for each open parenthesis. `_now` is the cost of the
  -- current condition, and `_most` the highest cost of the earlier conditions in that parenthesis.
  lists_now integer[] := '{0}';
  lists_most integer[] := '{0}';
  levels_now integer[] := '{0}';
  levels_most integer[] := '{0}';
  -- Whether the current condition already refers to the current item (`@`). The first reference is
  -- free, because it amounts to one pass over the array.
  has_item boolean[] := '{false}';
  -- Whether the parenthesis is that of a filter expression, `?(`, which has an item of its own.
  is_filter boolean[] := '{false}';
  depth integer := 1;
begin
  -- Reads the tokens `.**`, `?(`, `(`, `)`, `$`, `@`, `&&` and `||`, outside quoted strings.
  for token in
    select m[1]
    from regexp_matches(
      regexp_replace(filter::text, '"([^"\\]|\\.)*"', '', 'g'),
      '(\.\*\*|\?\(|[()$@]|&&|\|\|)', 'g') m
  loop
    if token in ('(', '?(') then
      depth := depth + 1;
      lists_now[depth] := 0;
      lists_most[depth] := 0;
      levels_now[depth] := 0;
      levels_most[depth] := 0;
      has_item[depth] := token = '(' and has_item[depth - 1];
      is_filter[depth] := token = '?(';
    elsif token = ')' then
      -- The cost of the parenthesis is added to the condition around it.
      depth := depth - 1;
      lists_now[depth] :=
        lists_now[depth] + greatest(lists_now[depth + 1], lists_most[depth + 1]);
      levels_now[depth] :=
        levels_now[depth] + greatest(levels_now[depth + 1], levels_most[depth + 1]);
      has_item[depth] := has_item[depth] or not is_filter[depth + 1] and has_item[depth + 1];
    elsif token = '@' and not has_item[depth] then
      has_item[depth] := true;
    elsif token in ('$', '@') then
      -- Counts as a loop even without `[*]`. In the default lax mode, a path unwraps the arrays
      -- that it meets, and the filter's text does not tell which values are arrays. So `$.a == $.b`
      -- may compare each item of `a` with each of `b`, and so may `@.a == @.b`.
      lists_now[depth] := lists_now[depth] + 1;
    elsif token = '.**' then
      levels_now[depth] := levels_now[depth] + 1;
    else
      -- `&&` or `||` begins a new condition.
      lists_most[depth] := greatest(lists_most[depth], lists_now[depth]);
      levels_most[depth] := greatest(levels_most[depth], levels_now[depth]);
      lists_now[depth] := 0;
      levels_now[depth] := 0;
      has_item[depth] := false;
    end if;
  end loop;

  lists := greatest(lists_now[1], lists_most[1], 1);
  levels := greatest(levels_now[1], levels_most[1]);
end
$$;

-- Returns whether a filter might delay a fan-out by about a second: ten million comparisons, or
-- five million steps between nesting levels. Few filters reach this check.
create or replace function {schema}.filter_takes_long(filter jsonpath, event jsonb) returns boolean
  language plpgsql stable as $$
declare
  path text := filter::text;
  work record := {schema}.filter_work(filter);
  -- An upper bound for the items of all arrays. No value is stored in less than four bytes.
  items numeric := pg_column_size(event) / 4;
begin
  -- Each `.**` after the first visits an item once for each level above it. The estimate assumes
  -- eight such levels on average. That is too few for an event that is nested more than sixteen
  -- levels deep (`$.**{17}`), which therefore always counts as too slow.
  if work.levels > 1 and (items * 8 ^ (work.levels - 1) > 5000000 or event @? '$.**{17}') then
    return true;
  -- Comparisons are most numerous if the items are spread evenly over the lists. If even that is
  -- few enough, the filter is fast. Otherwise the next branches try to count the items more
  -- exactly.
  elsif work.lists = 1 or (items / work.lists) ^ work.lists <= 10000000 then
    return false;
  elsif path !~ '@|\.\*|keyvalue' then
    -- The path has no `@` and no wildcard for members, so it reads only fixed places such as
    -- `$."data"."a"[*]`. These are cut out of its text, and the items at each are counted.
    select count(*) into items
    from (
      select distinct m[1] as part
      from regexp_matches(path, '(\$(?:\."(?:[^"\\]|\\.)*"|\[[0-9*]+\])*)', 'g') m) p
    cross join jsonb_path_query(event, (p.part || '[*]')::jsonpath, '{}', true);
  elsif path !~ '\.\*|keyvalue' then
    -- The path does not scan the members of objects, so only the items of arrays count.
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
    return case
      -- The length matters because the filter is printed for each event, as `path` is here, and
      -- whenever subscriptions are listed.
      when octet_length(path) > 16384 then
        'its numbers have too many digits when written out, as 1e131000 has'
      when ({schema}.filter_work(filter)).levels > 1 then
        'it nests recursive wildcards (`.**`), which takes too long'
      when ({schema}.filter_work(filter)).lists > 3 then
        'it compares the items of more than three lists with each other, which takes too long'
      when {schema}.filter_looks_around(filter) then
        'its `like_regex` uses lookaround (`(?=`) or a backreference (`\1`), which takes too long'
    end;
  elsif (
      -- These cheap tests find the filters that need an estimate. For any event: two `.**`, or
      -- three filter expressions that each return to the root.
      path like '%.**%.**%' or path ~ '\?\(.*\$.*\?\(.*\$.*\?\(.*\$'
      -- For a larger event: one filter expression, `?(`, that returns to the root, `$`.
      or pg_column_size(event) > 2500 and path ~ '\?\(.*\$'
      -- For a very large one: any operator whose right side may be a list.
      or pg_column_size(event) > 25000 and path ~ '[=<>+*/%-] [$@(]')
    and {schema}.filter_takes_long(filter, event)
  then
    return 'filter: it would take too long, because it scans this event repeatedly';
  elsif pg_column_size(event) > 500 and path like '% like_regex %'
    and {schema}.filter_looks_around(filter)
  then
    return 'filter: its `like_regex` would take too long, due to lookaround or a backreference';
  end if;

  first := jsonb_path_query_first_tz(event, filter);
  return case when first is null or first in ('false', 'null') then 'no' end;
exception when data_exception or program_limit_exceeded or feature_not_supported then
  return 'filter: ' || sqlerrm;
end
$$;

-- Returns an event's data without the members that none of the filters names. Each filter gets a
-- copy of the data, and to copy 25 MB takes far longer than to evaluate the filter.
create or replace function {schema}.data_for_filters(data jsonb, filters jsonpath[]) returns jsonb
  language plpgsql stable set search_path = pg_catalog, pg_temp as $$
declare
  paths text := array_to_string(filters, ' ');
  -- A printed path quotes every name as a JSON string.
  quoted constant text := '"(?:[^"\\]|\\.)*"';
  names text[] := array(
    select distinct m[1]::jsonb #>> '{}' from regexp_matches(paths, quoted, 'g') m);
begin
  -- A wildcard may read any member, and a filter that does not name `data` reads none.
  if regexp_replace(paths, quoted, '', 'g') ~ '\.\*|keyvalue' then
    return data;
  elsif not 'data' = any(names) then
    return null;
  end if;

  -- Makes an uncompressed copy. A stored value would be decompressed again for each name.
  data := data #> '{}';
  if jsonb_typeof(data) <> 'object' then
    return data;
  end if;

  return (
    select coalesce(jsonb_object_agg(n.name, data -> n.name), '{}')
    from unnest(names) n(name)
    where data ? n.name);
end
$$;
