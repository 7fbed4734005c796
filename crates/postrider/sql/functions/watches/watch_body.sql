-- Generates the trigger function of a watch, which records an event for each changed row. It is
-- generated when the watch is declared, and again whenever it is outdated.
--
-- The function names columns, their types and the schema, so a migration breaks it. It therefore
-- reads the row in a subtransaction, which writes nothing and is nearly free. If that fails,
-- `watch_anew` looks up the current columns, builds the event, and regenerates the function. A
-- watch on all columns does the same when the table has a column that the function does not know.
--
-- A column's *label* is the name that it had when the watch was created, and events keep using it.
-- A parameter `names` is the result of `watch_names`, which maps labels to current names. `w` is
-- the watch's row: `w.columns` has the labels of the watched columns, and `w.bound` those of all
-- that it reads, which include the primary key and the columns of templates such as `order:{id}`.
--
-- A row's *name* is the subject, key and tenant of its events. A watch with tombstones gives the
-- last event under a name the header `postrider-tombstone`. For a delete, its value is `deleted`.
-- If an update changes the name, the watch first records a deletion under the old name. That header
-- lists the fields that differ, such as `subject,key`, so that a sink can tell whether they include
-- one by which it identifies the row.

-- Returns the name of a watch's trigger function.
create or replace function {schema}.watch_function(watch_id integer) returns text
  language sql immutable as $$ select format('%s.watch_%s', {schema_literal}, watch_id) $$;

-- Returns the watched table (the root of any inheritance tree), even after a rename. Returns null
-- if the triggers are gone.
create or replace function {schema}.watch_table(watch_id integer) returns regclass
  language sql stable as $$
  with watched as (
    select g.tgrelid as id
    from {schema}.triggers_of({schema}.watch_function(watch_id) || '()') g
    where g.tgparentid = 0
  )
  -- The root is the one whose parent has no such triggers.
  select w.id::regclass
  from watched w
  where not exists (
    select from pg_inherits i
    join watched parent on parent.id = i.inhparent
    where i.inhrelid = w.id)
  order by 1 limit 1
$$;

-- Returns the relation that has taken the name of a watch's table and is not watched for its type.
create or replace function {schema}.watch_successor(w {schema}.watch) returns regclass
  language sql stable as $$
  select successor
  from {schema}.successor_of({schema}.watch_table(w.id), w.schema_name, w.table_name) successor
  where successor is not null
    and not exists (
      select from {schema}.watch other
      where other.type = w.type and {schema}.watch_table(other.id) = successor)
$$;

-- Maps the label of each column that a watch reads to its current name, omitting dropped columns. A
-- watch on all columns also reads those that were added since, under their current names.
create or replace function {schema}.watch_names(w {schema}.watch, relation regclass) returns jsonb
  language sql stable as $$
  -- The columns that the update trigger names, in table order. It names columns only with
  -- `named_only`, or if version 0.3.0 has made it. They are then those of `w.bound`, in the same
  -- order, so a label and its column have the same `place`. 16 = UPDATE.
  with in_trigger as (
    select d.refobjsubid as number, row_number() over (order by d.refobjsubid) as place
    from pg_depend d
    where d.classid = 'pg_trigger'::regclass and d.refclassid = 'pg_class'::regclass
      and d.refobjid = relation and d.refobjsubid > 0
      and d.objid = (
        select g.oid from pg_trigger g
        where g.tgrelid = relation and g.tgtype & 16 > 0
          and g.tgfoid = to_regprocedure({schema}.watch_function(w.id) || '()')
        limit 1)
    group by 1
  ),

  -- The labels of the columns that the watch reads. `w.bound` is null for a watch that is older
  -- than that column.
  labels as (
    select b.label, b.place,
      count(*) over () = (select count(*) from in_trigger) as are_all_in_trigger
    from unnest(coalesce(w.bound, w.columns || {schema}.watch_key(relation)))
      with ordinality b(label, place)
  ),

  -- Each label's column number: from the trigger if that names them all. Otherwise it comes from
  -- the numbers that were stored with the triggers (see `watch_layout.sql`), and may be null.
  numbered as (
    select l.label, coalesce(t.number, (numbers -> l.label)::integer) as number
    from {schema}.watch_numbers(w.id, relation) numbers
    cross join labels l
    left join in_trigger t on t.place = l.place and l.are_all_in_trigger and w.bound is not null
  ),

  -- A label without a number stands for the column of that name, unless another label has it.
  known as (
    select n.label, a.attname::text as name
    from numbered n
    join pg_attribute a on a.attrelid = relation and not a.attisdropped and a.attnum > 0
      and case
        when n.number is not null then a.attnum = n.number
        else a.attname = n.label
          and not exists (select from numbered taken where taken.number = a.attnum)
      end
  )

  select coalesce(jsonb_object_agg(n.label, n.name), '{}')
  from (
    select k.label, k.name from known k
    union all
    select added, added
    from unnest({schema}.watch_all_columns(relation)) added
    where w.all_columns and not exists (select from known k where added in (k.label, k.name))
  ) n
$$;

-- Returns the labels of the watched columns. A watch on all columns has those that the table has
-- now: its stored ones that are left, and then those that were added.
create or replace function {schema}.watch_columns(w {schema}.watch, relation regclass, names jsonb)
  returns text[] language sql stable as $$
  select array(
      select label from unnest(w.columns) label
      where w.all_columns is not true or relation is null or names ? label)
    || array(
      select added from unnest({schema}.watch_all_columns(relation)) added
      where w.all_columns and names ? added and added <> all (w.columns))
$$;

-- Returns the labels of the primary key's columns, in key order. A column that has joined the key
-- since the watch was created has its own name as its label, and is added to `names`.
create or replace function {schema}.watch_key_labels(
  relation regclass, inout names jsonb, out labels text[]) language plpgsql stable as $$
begin
  labels := array(
    select coalesce(
      (select n.key from jsonb_each_text(names) n where n.value = k.name limit 1), k.name)
    from unnest({schema}.watch_key(relation)) with ordinality k(name, place)
    order by k.place);

  names := names || coalesce(
    (select jsonb_object_agg(k, k) from unnest(labels) k where not names ? k), '{}');
end
$$;

-- Returns the SQL expressions that build an event from the rows `old` and `new`. `op` is 'INSERT',
-- 'UPDATE', 'DELETE' or 'SNAPSHOT'. Unless `whole` is set, the data omits the column values.
create or replace function {schema}.watch_event(
  w {schema}.watch, relation regclass, names jsonb, op text, whole boolean,
  out subject text, out key text, out tenant text, out data text)
  language plpgsql stable as $$
declare
  primary_key record := {schema}.watch_key_labels(relation, names);
  key_labels text[] := primary_key.labels;
  -- `names`, and in addition the columns that have joined the primary key since the watch was made.
  known jsonb := primary_key.names;
  key_columns text[] := array(select known ->> k from unnest(key_labels) k);
  row_name text := case op when 'DELETE' then 'old' else 'new' end;
  wants_old boolean := op = 'DELETE' or op = 'UPDATE' and w.include in ('old', 'both');
  wants_new boolean := op <> 'DELETE' and w.include in ('new', 'both');
  changed text;
begin
  w.columns := {schema}.watch_columns(w, relation, names);
  subject := {schema}.watch_template(w.subject, known, row_name);
  key := {schema}.watch_template(w.key, known, row_name);
  tenant := {schema}.watch_template(w.tenant, known, row_name);

  -- `data` first collects the arguments of `jsonb_build_object`.
  data := format('''op'', %L, ''key'', %s',
    case op
      when 'INSERT' then 'created'
      when 'DELETE' then 'deleted'
      when 'SNAPSHOT' then 'snapshot'
      else 'updated'
    end,
    {schema}.watch_object(relation, key_labels, known, row_name));

  -- An update lists which of the watched columns, and then of the key's, have changed.
  if op = 'UPDATE' then
    select string_agg(
        format('case when %s then %L::text end',
          {schema}.watch_differs(array[known ->> c.label]), c.label),
        ', ' order by c.place)
      into changed
      from unnest(
          w.columns || array(select unnest(key_labels) except select unnest(w.columns) order by 1))
        with ordinality c(label, place)
      where known ? c.label;
    data := format('%s, ''changed'', array_remove(array[%s], null)', data, changed);
  end if;

  if not whole and (wants_old or wants_new) then
    data := data || ', ''values_left_out'', true';
  end if;

  if whole and wants_old then
    data := format('%s, ''old'', %s', data,
      {schema}.watch_object(relation, w.columns, known, 'old'));
  end if;

  if whole and wants_new then
    data := format('%s, ''new'', %s', data,
      {schema}.watch_object(relation, w.columns, known, 'new'));
  end if;

  data := format('jsonb_build_object(%s)', data);

  -- An update that changes the primary key reports the old one too.
  if op = 'UPDATE' then
    data := format(
      E'%s\n        || case when %s then jsonb_build_object(''old_key'', %s) else ''{}'' end',
      data, {schema}.watch_differs(key_columns),
      {schema}.watch_object(relation, key_labels, known, 'old'));
  end if;
end
$$;

-- Returns the statements that build the deletion under a row's old name, if an update may have
-- changed that name. They set the variables that `watch_tombstone_parts` declares.
create or replace function {schema}.watch_old_name_branch(
  w {schema}.watch, relation regclass, names jsonb) returns text
  language sql stable as $$
  select format($branch$      may_have_moved := %s;
      if may_have_moved then
        old_subject := %s;
        old_key := %s;
        old_tenant := %s;
        old_data := %s;
      end if;
$branch$,
    case when n.columns = '{}' then 'false' else {schema}.watch_differs(n.columns) end,
    e.subject, e.key, e.tenant, e.data)
  from {schema}.watch_event(w, relation, names, 'DELETE', true) e,
    -- The columns that make up the row's name.
    (select array(
      select distinct names ->> label
      from unnest({schema}.watch_parts(concat(w.subject, w.key, w.tenant))) label
      where names ? label
      order by 1)) n(columns)
$$;

-- Returns the header for the deletion under a row's old name, such as `postrider-tombstone: key` if
-- only the key has changed. Returns null if the name is the same. A null key stands for the
-- subject.
create or replace function {schema}.watch_moved(
  old_subject text, old_key text, old_tenant text, subject text, key text, tenant text)
  returns jsonb language sql stable as $$
  select jsonb_build_object('postrider-tombstone', f.fields)
  from concat_ws(',',
    case when old_subject <> subject then 'subject' end,
    case when coalesce(old_key, old_subject) <> coalesce(key, subject) then 'key' end,
    case when old_tenant <> tenant then 'tenant' end) f(fields)
  where f.fields <> ''
$$;

-- Returns the parts of a trigger function that record the deletion under a row's old name: their
-- variables, the statements for when Postrider's schema was renamed, and the usual statements. All
-- are null for a watch without tombstones. In both sets of statements, `m` is the header from
-- `watch_moved`, which is null if the name has stayed the same.
create or replace function {schema}.watch_tombstone_parts(
  w {schema}.watch, out variables text, out when_renamed text, out usual text)
  language sql stable as $$
  select $variables$  may_have_moved boolean := tg_op = 'UPDATE';
  old_subject text;
  old_key text;
  old_tenant text;
  old_data jsonb;
$variables$,
    -- `%%1$I` is left for the trigger function to fill in with `home`, the schema's new name. $1 is
    -- the event's type, $2 to $5 are the old subject, data, key and tenant, and $6 to $8 the new
    -- subject, key and tenant.
    format($renamed$    if may_have_moved then
      execute format('select %%1$I.watch_record($1, $2, $3, $4, $5, m) '
          'from %%1$I.watch_moved($2, $4, $5, $6, $7, $8) m where m is not null', home)
        using %L, old_subject, old_data, old_key, old_tenant, subject, key, tenant;
    end if;
$renamed$, w.type),
    -- As for the main event, `watch_anew` builds the data if it is missing or too large.
    -- `batch_position => 0` makes a violation of the type's schema only a warning, so that the
    -- write does not fail; see `check_unfit`.
    format($usual$  if may_have_moved then
    if old_data is null or not %1$s.is_short(old_data) and %1$s.watch_is_large(old_data) then
      select * into old_subject, old_key, old_tenant, old_data
        from %1$s.watch_anew(%2$s, 'DELETE', old, old);
    end if;
    old_subject := %1$s.watch_fit(old_subject, 1024);
    old_key := %1$s.watch_fit(old_key, 1024);
%4$s    perform %1$s.record(%3$L, old_subject, old_data, old_key, old_tenant, m, batch_position => 0)
      from %1$s.watch_moved(old_subject, old_key, old_tenant, subject, key, tenant) m
      where m is not null;
  end if;
$usual$,
      {schema_literal}, -- %1
      w.id,             -- %2
      w.type,           -- %3
      case when w.tenant <> '' -- %4
        then format(E'    old_tenant := %s.watch_fit(old_tenant, 255);\n', {schema_literal}) end)
  where w.tombstones
$$;

-- Returns the branch of the trigger function that builds the event for one operation. Its `if` is
-- left open: `watch_body` puts `els` before the next branch, and closes the last.
create or replace function {schema}.watch_branch(
  w {schema}.watch, relation regclass, names jsonb, op text) returns text
  language plpgsql stable as $$
declare
  e record := {schema}.watch_event(w, relation, names, op, true);
  branch text := format(E'if tg_op = %L then\n      subject := %s;\n      data := %s;\n',
    op, e.subject, e.data);
begin
  if w.key is not null then
    branch := branch || format(E'      key := %s;\n', e.key);
  end if;
  if w.tenant <> '' then
    branch := branch || format(E'      tenant := %s;\n', e.tenant);
  end if;
  if op = 'UPDATE' and w.tombstones then
    branch := branch || {schema}.watch_old_name_branch(w, relation, names);
  end if;

  -- Data with column values may be too large for an event. It is then set to null, so that
  -- `watch_anew` builds it without them. `is_short` is a cheap test that spares most rows the
  -- other.
  if op = 'DELETE' or w.include <> 'none' then
    branch := branch || format(
      E'      if not %1$s.is_short(data) and %1$s.watch_is_large(data) then\n'
      '        data := null;\n      end if;\n', {schema_literal});
  end if;

  return branch;
end
$$;

-- Returns whether a template always yields a valid subject, key or tenant. The trigger then saves
-- the call of `watch_fit`, which mends a text that is empty, too long or has control characters. A
-- template qualifies if it is short, and has at most two columns, of types with short texts. It
-- must also contain literal text, because a column may later become nullable and yield nothing.
create or replace function {schema}.watch_is_plain(template text, relation regclass, names jsonb)
  returns boolean language sql stable as $$
  select octet_length(template) < 100 and count(*) < 3
    and regexp_replace(template, '\{[^{}]+\}', '', 'g') <> ''
    and coalesce(bool_and(a.atttypid = any ('{bool,int2,int4,int8,uuid}'::regtype[])), true)
  from unnest({schema}.watch_parts(template)) p(name)
  left join pg_attribute a on a.attrelid = relation and a.attname = names ->> p.name
$$;

-- Returns the first branch in the trigger function of a watch on all columns. It leaves the event
-- to `watch_anew` if the table has a column or a column's type that the function does not know.
-- The text ends in `els`, to which `watch_body` appends the `if` of the next branch.
create or replace function {schema}.watch_new_columns_branch(w {schema}.watch, relation regclass)
  returns text language sql stable as $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid
    from tree
    join pg_inherits i on i.inhparent = tree.id
    join pg_class c on c.oid = i.inhrelid and not c.relispartition
  )
  select format($branch$if tg_op = any (%L) then
      is_outdated := exists (select from pg_attribute a
        where a.attrelid = tg_relid and a.attnum > 0 and not a.attisdropped
          and a.attname || ' ' || a.atttypid <> all (%L::text[]));
    end if;
    if is_outdated then
      data := null;
    els$branch$,
    -- The operations whose events depend on all columns.
    case when w.include in ('new', 'both') then '{INSERT,UPDATE,DELETE}'
      else '{UPDATE,DELETE}' end,
    -- The columns that the function knows, each as `NAME TYPE_OID`.
    array_agg(distinct a.attname || ' ' || a.atttypid))
  from tree
  join pg_attribute a on a.attrelid = tree.id and a.attnum > 0 and not a.attisdropped
$$;

-- Returns the body of the trigger function. `postrider watch --dry-run` shows a finished one.
create or replace function {schema}.watch_body(w {schema}.watch, relation regclass, names jsonb)
  returns text language plpgsql stable as $$
declare
  -- The statements that run between building the event and recording it.
  before_record text := '';
  skip_unchanged text;
  tombstones record;
  headers text := case
    when w.tombstones then
      $headers$case tg_op when 'DELETE' then '{"postrider-tombstone": "deleted"}'::jsonb end$headers$
    else 'null::jsonb'
  end;
begin
  if w.timer is not null then
    return {schema}.timer_body(w, relation, names);
  end if;

  select * into tombstones from {schema}.watch_tombstone_parts(w);

  -- An update that has changed no watched column must record nothing. The statements from
  -- `watch_opening` return from most such updates. The rest are recognized by the empty list
  -- `changed` in the event's data:
  --
  -- - A watch on all columns compares whole rows in its opening. That lets through the update of a
  --   column that only a child table has (`attinhcount` is 0). So it skips an empty list if the row
  --   is in such a table.
  -- - Any other watch checks the list only after `watch_anew`, because an error may then have ended
  --   its opening before the comparison.
  if w.all_columns then
    before_record := $own$  if data -> 'changed' = '[]' then
    if exists (select from pg_attribute a join pg_inherits i on i.inhrelid = a.attrelid
        where a.attrelid = tg_relid and a.attnum > 0 and a.attinhcount = 0 and not a.attisdropped) then
      return null;
    end if;
  end if;
$own$;
  else
    skip_unchanged := $unchanged$    if data -> 'changed' = '[]' then
      return null;
    end if;
$unchanged$;
  end if;

  if not {schema}.watch_is_plain(w.subject, relation, names) then
    before_record := before_record
      || format(E'  subject := %s.watch_fit(subject, 1024);\n', {schema_literal});
  end if;
  if w.key is not null and not {schema}.watch_is_plain(w.key, relation, names) then
    before_record := before_record
      || format(E'  key := %s.watch_fit(key, 1024);\n', {schema_literal});
  end if;

  if w.tenant <> '' and not {schema}.watch_is_plain(w.tenant, relation, names) then
    -- A truncation has no tenant, so its empty tenant must stay empty.
    before_record := before_record || format(
      E'  if tg_op <> ''TRUNCATE'' then\n    tenant := %s.watch_fit(tenant, 255);\n'
      '  end if;\n', {schema_literal});
  end if;

  -- The body has four steps. It builds the event in a subtransaction. If Postrider's schema was
  -- renamed, it finds the schema through its own trigger and records there. If the event could not
  -- be built, it asks `watch_anew`. Last, it records.
  --
  -- %4, %5 and %6 each begin with `if`, so `els` before one makes an `elsif`. The `else` is for a
  -- truncation. `batch_position => 0` makes a violation of the type's schema only a warning.
  -- `watch_generated_names` reads the first comment.
  return format($body$
-- Columns: %16$s
declare
  subject text;
  key text;
  tenant text := '';
  data jsonb;
  id uuid;
  home name;
  is_outdated boolean := false;
%10$sbegin
  begin
    %14$s%9$s%4$s    els%5$s    els%6$s    else
      subject := format('%%s.%%s', tg_table_schema, tg_table_name);
      data := '{"op": "truncated"}';
    end if;
  exception when others then
    -- A column has another name or type by now, or a value has no JSON.
    data := null;
  end;
  if to_regnamespace(%8$L) is null then
    home := (select n.nspname
      from pg_trigger g join pg_proc p on p.oid = g.tgfoid join pg_namespace n on n.oid = p.pronamespace
      where g.tgrelid = tg_relid and g.tgname = tg_name);
%11$s    execute format('select %%I.watch_record($1, $2, $3, $4, $5, $6)', home)
      using %3$L, subject, data, key, tenant, %13$s;
    return null;
  end if;
  if data is null then
    if tg_op = 'INSERT' then
      old := new;
    elsif tg_op = 'DELETE' then
      new := old;
    end if;
    select * into subject, key, tenant, data from %1$s.watch_anew(%2$s, tg_op, old, new);
%15$s  end if;
%7$s%12$s  id := %1$s.record(%3$L, subject, data, key, tenant, %13$s, batch_position => 0);
  return null;
end$body$,
    {schema_literal},                                     -- %1
    w.id,                                                 -- %2
    w.type,                                               -- %3
    {schema}.watch_branch(w, relation, names, 'INSERT'),  -- %4
    {schema}.watch_branch(w, relation, names, 'UPDATE'),  -- %5
    {schema}.watch_branch(w, relation, names, 'DELETE'),  -- %6
    before_record,                                        -- %7
    {schema_literal},                                     -- %8
    case when w.all_columns then {schema}.watch_new_columns_branch(w, relation) end, -- %9
    tombstones.variables,                                 -- %10
    tombstones.when_renamed,                              -- %11
    tombstones.usual,                                     -- %12
    headers,                                              -- %13
    {schema}.watch_opening(w, relation, names),           -- %14
    skip_unchanged,                                       -- %15
    names);                                               -- %16
end
$$;

-- Returns the statement that creates or replaces the trigger function. Events must not depend on
-- the writer's settings, such as `timezone`, so the function sets its own. Each setting adds a cost
-- per row, so they are left out if all columns have one of the listed types, which do not need
-- them.
create or replace function {schema}.watch_make(w {schema}.watch, relation regclass, names jsonb)
  returns text language sql stable as $$
  select format('create or replace function %s() returns trigger language plpgsql security definer '
    'set search_path = pg_catalog, pg_temp%s as %L', {schema}.watch_function(w.id),
    case when exists (
      select from jsonb_each_text(names) n
      cross join lateral {schema}.watch_type(relation, n.value) t
      where t.id <> all (
        '{bool,int2,int4,int8,numeric,text,varchar,bpchar,name,uuid,json,jsonb}'::regtype[]))
    then ' set timezone = ''UTC'' set datestyle = ''ISO'' set intervalstyle = ''postgres'' '
      'set bytea_output = ''hex'' set extra_float_digits = 1' else '' end,
    {schema}.watch_body(w, relation, names))
$$;

-- Returns whether the data is too large for an event.
create or replace function {schema}.watch_is_large(data jsonb) returns boolean
  language sql stable as $$
  select z.bytes > s.data_bytes_max or z.is_expanded
  from {schema}.setting s, {schema}.json_size(data) z
$$;

-- Regenerates the trigger function if its body differs from the one that would be generated now.
-- Only one transaction does so at a time, and the others do not wait. Failures are logged and left
-- to `rewatch`.
create or replace function {schema}.watch_mend(w {schema}.watch, relation regclass, names jsonb)
  returns void language plpgsql as $$
begin
  if (select p.prosrc <> {schema}.watch_body(w, relation, names)
        -- `prosrc` is the function as this transaction's snapshot shows it, but
        -- `pg_get_functiondef` reads the current one. If they differ, `w` may be outdated too, and
        -- must not be installed.
        and strpos(pg_get_functiondef(p.oid), p.prosrc) > 0
      from pg_proc p
      where p.oid = to_regprocedure({schema}.watch_function(w.id) || '()'))
    -- A table may lack its primary key in the middle of a migration. A function that was generated
    -- then would keep working without it, and never notice that the table has a new one.
    and {schema}.watch_key(relation) <> '{}'
    and pg_try_advisory_xact_lock(hashtextextended({schema}.watch_function(w.id), 0)) then
    execute {schema}.watch_make(w, relation, names);
  end if;
exception when others then
  raise log 'the watch % of % cannot be repaired: %', w.id, relation, sqlerrm;
end
$$;

-- Builds an event from the current columns, for a trigger function that could not, and regenerates
-- that function. It uses the first of these that works and is small enough:
--
-- 1. The whole event.
-- 2. The event without column values, which may be too large or have no JSON.
-- 3. Only what the event of an insert needs. A transaction whose snapshot is older than a migration
--    sees columns that are gone, and cannot compare them.
create or replace function {schema}.watch_anew(
  watch_id integer, op text, old record, new record,
  out subject text, out key text, out tenant text, out data jsonb) language plpgsql
  set timezone = 'UTC' set datestyle = 'ISO' set intervalstyle = 'postgres' set bytea_output = 'hex'
  set extra_float_digits = 1 as $$
declare
  w {schema}.watch;
  relation regclass := {schema}.watch_table(watch_id);
  names jsonb;
  attempt record;
  op_name text :=
    case op when 'INSERT' then 'created' when 'DELETE' then 'deleted' else 'updated' end;
begin
  select * into w from {schema}.watch stored where stored.id = watch_id;

  -- If the transaction's snapshot is older than the triggers, `watch_table` does not find them, and
  -- the table is looked up by its stored name. If the snapshot does not show the watch either,
  -- `relation` stays null, and the loop below makes no attempt.
  if relation is null and found then
    relation := {schema}.relation_named(w.schema_name, w.table_name);
  end if;

  names := {schema}.watch_names(w, relation);
  perform {schema}.watch_mend(w, relation, names);

  for attempt in
    select v.*, a.taken_for
    from (values (1, true, op), (2, false, op), (3, false, 'INSERT')) a(place, whole, taken_for)
    cross join lateral {schema}.watch_event(w, relation, names, a.taken_for, a.whole) v
    where (select relation is not null)
    order by a.place
  loop
    begin
      -- The expressions refer to `old` and `new`, so the rows $1 and $2 get these aliases.
      execute format('select %s, %s, %s, %s from (select ($1).*) old, lateral (select ($2).*) new',
          attempt.subject, attempt.key, attempt.tenant, attempt.data)
        into subject, key, tenant, data using old, new;
      -- The third attempt has built the event of an insert, so its `op` is put right.
      if attempt.taken_for <> op then
        data := data || jsonb_build_object('op', op_name);
      end if;
      exit when not {schema}.watch_is_large(data);
    exception when others then
      raise log 'the watch % of % leaves values out: %', watch_id, relation, sqlerrm;
    end;
  end loop;

  -- If nothing has worked, the event still says that the table has changed.
  subject := coalesce(subject, relation::text, pg_typeof(coalesce(new, old))::text);
  tenant := coalesce(tenant, '');
  data := coalesce(data, jsonb_build_object('values_left_out', true, 'op', op_name));
end
$$;

-- Records an event for a trigger that can no longer find Postrider's schema by name. PostgreSQL
-- resolves the names in a `begin atomic` body when the function is created. So unlike `record`,
-- this works between a rename of the schema and the next `postrider migrate`.
create or replace function {schema}.watch_record(
  type text, subject text, data jsonb, key text, tenant text, headers jsonb default null)
  returns void
  language sql begin atomic
  with made as (
    insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data, headers)
    select n.seq, n.at, {schema}.event_id(n.at), coalesce(tenant, ''), type,
      {schema}.watch_fit(coalesce(subject, type), 1024),
      {schema}.watch_fit(coalesce(key, subject, type), 1024),
      coalesce(data, '{"values_left_out": true}'), headers
    from (
      -- The condition is always true. It assigns the transaction's id before `nextval` runs,
      -- because the relay's watermark relies on every writer having an id before its `seq`.
      select case when pg_current_xact_id() is not null
        then nextval('{schema_in_literal}.event_seq') end as seq,
        clock_timestamp() as at
    ) n
    returning seq, occurred_at
  )
  insert into {schema}.owed (seq, occurred_at) select m.seq, m.occurred_at from made m;
end;
