-- Generates SQL expressions over a row of a watched table, as texts. The trigger functions of
-- watches and timers are put together from them, and so are the queries that read existing rows.
--
-- The expressions run with the privileges of Postrider's owner, so they must never call code
-- written by the table's owner. Built-in types convert to JSON directly. Other types go through
-- their output function, using `format`, so user-defined casts and operators are never called. For
-- the same reason rows are compared by binary image, which also detects `1.0` versus `1.00` and
-- works for types without equality.
--
-- A column's *label* is the name that it had when the watch was created, and events keep using it.
-- `names` maps labels to current names. `row_name` is `old` or `new`.

-- Returns a column's number. Rejects missing and virtual columns, with an error that names `field`
-- as the wrong argument.
create or replace function {schema}.watch_column(relation regclass, name text, field text)
  returns smallint language plpgsql stable as $$
declare
  found_number smallint;
  is_virtual boolean;
begin
  select a.attnum, a.attgenerated = 'v' into found_number, is_virtual from pg_attribute a
    where a.attrelid = relation and a.attname = name and a.attnum > 0 and not a.attisdropped;

  if not found then
    perform {schema}.refuse('PR002', field,
      format('%s: the table %s has no column %s', field, relation, to_json(name)),
      (select 'Its columns: ' || string_agg(a.attname, ', ' order by a.attnum) || '.'
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  elsif is_virtual then
    perform {schema}.refuse('PR002', field,
      format('%s: the column %s is computed when it is read, so triggers do not see it', field,
        to_json(name)),
      'Use the columns that it is computed from, or make it a stored column.');
  end if;

  return found_number;
end
$$;

-- Returns the primary key columns in key order, or an empty array if there is no primary key.
create or replace function {schema}.watch_key(relation regclass) returns text[]
  language sql stable as $$
  select coalesce(array_agg(a.attname::text order by k.place), '{}')
  from pg_index i
  cross join lateral unnest(i.indkey::smallint[]) with ordinality k(number, place)
  join pg_attribute a on a.attrelid = i.indrelid and a.attnum = k.number
  where i.indrelid = relation and i.indisprimary and k.place <= i.indnkeyatts
$$;

-- Returns the columns that triggers can see, in table order: all but the virtual ones.
create or replace function {schema}.watch_all_columns(relation regclass) returns text[]
  language sql stable as $$
  select array(select a.attname::text from pg_attribute a
    where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v'
    order by a.attnum)
$$;

-- Returns the `id` of a column's base type, resolving domains. `is_own` says that the type or its
-- elements may be user-defined.
create or replace function {schema}.watch_type(
  relation regclass, name text, out id oid, out is_own boolean, out is_array boolean)
  language sql stable as $$
  with recursive base(id, kind, base_type, element) as (
    select t.oid, t.typtype, t.typbasetype, t.typelem
    from pg_attribute a
    join pg_type t on t.oid = a.atttypid
    where a.attrelid = relation and a.attname = name and a.attnum > 0
    union all
    select t.oid, t.typtype, t.typbasetype, t.typelem
    from base b
    join pg_type t on t.oid = b.base_type
    where b.kind = 'd' -- a domain
  )

  -- OIDs below 16384 are built in. Composite types may contain user-defined types.
  select b.id, b.id >= 16384 or b.kind = 'c', t.typcategory = 'A'
  from base b
  join pg_type t on t.oid = b.id
  where b.kind <> 'd'
$$;

-- Returns the expression that turns a column into JSON:
--
-- - A built-in type goes through `to_jsonb`. The expression checks the type again as it runs,
--   because the column may since have got a user-defined one, whose OID is 16384 or more.
--   `coalesce(x, null)` makes `pg_typeof` see a domain's base type.
-- - An array of another type becomes an array of strings.
-- - Any other value becomes a string.
--
-- A null stays null. The test is `num_nulls(x) = 0`, because `is not null` would test each field of
-- a composite value.
create or replace function {schema}.watch_value(relation regclass, name text, row_name text)
  returns text language sql stable as $$
  select format(
    case
      when not t.is_own then
        'case when pg_typeof(coalesce(%1$s.%2$I, null))::oid < 16384 then to_jsonb(%1$s.%2$I) '
        'when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end'
      when t.is_array then
        'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)::text[]) end'
      else 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end'
    end,
    row_name, -- %1
    name)     -- %2
  from {schema}.watch_type(relation, name) t
$$;

-- Returns the expression that builds a JSON object from columns. A function takes at most 100
-- arguments, so it concatenates one object for every 40 columns.
create or replace function {schema}.watch_object(
  relation regclass, labels text[], names jsonb, row_name text) returns text
  language sql stable as $$
  select coalesce(string_agg(part.call, ' || ' order by part.piece), 'jsonb_build_object()')
  from (
    select (n.place - 1) / 40 as piece,
      format('jsonb_build_object(%s)', string_agg(
        format('%L::text, %s',
          n.label, {schema}.watch_value(relation, names ->> n.label, row_name)),
        ', ' order by n.place)) as call
    from unnest(labels) with ordinality n(label, place)
    where names ? n.label
    group by 1
  ) part
$$;

-- Returns the expression that tests whether any column differs between `old` and `new`. Avoids the
-- operator `*<>`, which between two rows is dumped in a form that `pg_restore` misreads.
create or replace function {schema}.watch_differs(columns text[]) returns text
  language sql immutable as $$
  select format('pg_catalog.record_image_ne(row(%s), row(%s))',
    string_agg(format('old.%I', n.name), ', ' order by n.place),
    string_agg(format('new.%I', n.name), ', ' order by n.place))
  from unnest(columns) with ordinality n(name, place)
$$;

-- Returns the columns that a template such as `order:{id}` names.
create or replace function {schema}.watch_parts(template text) returns text[]
  language sql immutable as $$
  select array(select m[1] from regexp_matches(template, '\{([^{}]+)\}', 'g') m)
$$;

-- Compiles a template into an expression over a row: `order:{id}` becomes
-- `format('order:%s', new.id)`. A dropped column yields no text.
create or replace function {schema}.watch_template(template text, names jsonb, row_name text)
  returns text language sql immutable as $$
  select case
    when template is null then 'null::text'
    when parts = '{}' then format('%L::text', template)
    else format('format(%L%s)',
      regexp_replace(replace(template, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
      (select string_agg(
         ', ' || coalesce(row_name || '.' || quote_ident(names ->> p.name), 'null'),
         '' order by p.place)
       from unnest(parts) with ordinality p(name, place)))
  end
  from {schema}.watch_parts(template) parts
$$;
