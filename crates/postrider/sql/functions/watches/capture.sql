-- Checks whether every write to an application's table reaches Postrider's trigger. Watches and
-- adoptions share these functions.
--
-- They read only the catalog, so they need no privilege on the table or its schema. A parameter
-- named `function` is the signature of a trigger function, such as `postrider.watch_1()`.
--
-- `pg_trigger.tgtype` is a set of bits: 1 row, 2 before, 4 insert, 8 delete, 16 update, and
-- 32 truncate. `tgenabled` is 'O' for an ordinary trigger, 'D' if it is disabled, 'R' if it fires
-- only for replication, and 'A' if it fires always.

-- Returns the table or view that has this name now, or null.
create or replace function {schema}.relation_named(schema_name text, table_name text)
  returns regclass language sql stable as $$
  select c.oid::regclass
  from pg_class c
  join pg_namespace n on n.oid = c.relnamespace
  where n.nspname = schema_name and c.relname = table_name and c.relkind in ('r', 'p', 'v', 'f')
$$;

-- Returns the triggers that call a function. It goes through `pg_depend`, because `pg_trigger` has
-- no index on the function.
create or replace function {schema}.triggers_of(function text) returns setof pg_trigger
  language sql stable as $$
  select g.*
  from pg_depend d
  join pg_trigger g on g.oid = d.objid
  where d.refclassid = 'pg_proc'::regclass and d.refobjid = to_regprocedure(function)
    and d.classid = 'pg_trigger'::regclass
$$;

-- Returns which triggers of a function fire always, also for replication. A trigger loses that when
-- it is replaced, so `restore_firing` sets it again from this result.
--
-- The result is an object of booleans, with a key for each trigger that consists of its table's OID
-- and its `tgtype`, such as `16400 13`. The key `others` applies to triggers that do not exist yet,
-- and is true if an insert trigger fires always.
create or replace function {schema}.trigger_firing(function text) returns jsonb
  language sql stable as $$
  select jsonb_object_agg(format('%s %s', g.tgrelid, g.tgtype), g.tgenabled = 'A')
    -- 4 = INSERT
    || jsonb_build_object('others', bool_or(g.tgenabled = 'A' and g.tgtype & 4 = 4))
  from {schema}.triggers_of(function) g
$$;

-- Returns the relation that has taken a table's former name, as when a schema tool swaps the table
-- for a copy. A view of the table itself does not count, since writes pass through it.
create or replace function {schema}.successor_of(
  relation regclass, schema_name text, table_name text)
  returns regclass language sql stable as $$
  select named
  from {schema}.relation_named(schema_name, table_name) named
  where named <> relation
    and not exists (
      select from pg_rewrite r
      join pg_depend d on d.classid = 'pg_rewrite'::regclass and d.objid = r.oid
      where r.ev_class = named
        and r.ev_type = '1' -- the SELECT rule, which defines a view
        and d.refclassid = 'pg_class'::regclass
        and d.refobjid = relation)
$$;

-- Returns why some write to a table, its partitions or its child tables would not call `function`,
-- or nulls. `events` has the bits of `tgtype` that need a trigger. The first fault that applies is
-- returned:
--
--   missing   the table in `detail` lacks a trigger
--   disabled  a trigger of the table in `detail` does not fire for ordinary writes
--   bypassed  sessions start with `session_replication_role = replica`, in which ordinary triggers
--             do not fire: the sessions of the role in `detail`, or all if that is empty
create or replace function {schema}.trigger_fault(
  relation regclass, function text, events integer, out fault text, out detail text)
  language plpgsql stable as $$
begin
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid
    from tree
    join pg_inherits i on i.inhparent = tree.id
    join pg_class c on c.oid = i.inhrelid and c.relpersistence <> 't'
  ),

  -- Each table of the tree, with the events for which it has triggers.
  covered as materialized (
    select t.id, coalesce(bit_or(g.tgtype::integer), 0) as events,
      bool_or(g.tgenabled in ('D', 'R')) as is_disabled,
      bool_and(g.tgenabled = 'A') as fires_always
    from tree t
    left join {schema}.triggers_of(function) g on g.tgrelid = t.id
    group by t.id
  )

  select f.fault, f.detail into fault, detail
  from (
    -- Some needed event has no trigger: a bit of `events` is not in `c.events`. Only the root needs
    -- one for truncation, so the mask clears that bit (32) for the others, while -1 keeps all bits.
    select 1, 'missing', c.id::regclass::text, c.id
    from covered c
    where trigger_fault.events & ~c.events & case when c.id = relation then -1 else ~32 end <> 0

    union all

    select 2, 'disabled', c.id::regclass::text, c.id
    from covered c
    where c.is_disabled

    union all

    -- The database, or a role that may write the table, is set to start as a replica. The OID 0
    -- stands for all databases or all roles.
    select 3, 'bypassed', coalesce(nullif(s.setrole, 0)::regrole::text, ''), s.setrole
    from pg_db_role_setting s
    where s.setdatabase in (
        0, (select d.oid from pg_database d where d.datname = current_database()))
      and exists (
        select from unnest(s.setconfig) setting
        where lower(setting) = 'session_replication_role=replica')
      and (s.setrole = 0 or has_table_privilege(s.setrole, relation, 'insert, update, delete'))
      and exists (select from covered c where not c.fires_always)

    union all

    -- The whole server has that setting.
    select 3, 'bypassed', '', 0
    from pg_settings s
    where current_setting('session_replication_role') = 'replica'
      and s.name = 'session_replication_role'
      and s.source in ('configuration file', 'command line')
      and exists (select from covered c where not c.fires_always)
  ) f(place, fault, detail, id)
  -- Among equal faults, that of the root comes first.
  order by f.place, f.id <> relation, f.id limit 1;
end
$$;

-- Returns the *unlisted* triggers: those of a watch or an adoption whose row is missing, as after
-- the restore of a schema-only dump. Their function's name, such as `watch_7`, gives the `kind`
-- ('watch' or 'adoption') and the `id`. `source` is that function's text.
create or replace function {schema}.unlisted_triggers()
  returns table (kind text, id integer, relation regclass, source text) language sql stable as $$
  select distinct kind_and_id[1], kind_and_id[2]::integer, g.tgrelid::regclass, p.prosrc
  from pg_depend d
  join pg_proc p on p.oid = d.objid,
    regexp_match(p.proname, '^(watch|adoption)_([0-9]{1,9})$') kind_and_id,
    {schema}.triggers_of(p.oid::regprocedure::text) g
  where d.refclassid = 'pg_namespace'::regclass and d.refobjid = {schema_literal}::regnamespace
    and d.classid = 'pg_proc'::regclass
    and p.prorettype = 'trigger'::regtype
    and g.tgparentid = 0
    and case kind_and_id[1]
      when 'watch'
        then not exists (select from {schema}.watch w where w.id = kind_and_id[2]::integer)
      when 'adoption' then not {is_adoption_stored(id => kind_and_id[2]::integer)}
    end
$$;

-- Returns the id for a new watch or adoption of a table. If the table has unlisted triggers whose
-- function contains the text `mark`, it returns their id, so that they are replaced. Otherwise it
-- returns an id above `last`, the highest one used so far, that no unlisted trigger has.
create or replace function {schema}.capture_id(kind text, relation regclass, mark text, last bigint)
  returns integer language sql stable as $$
  select coalesce(
    min(u.id) filter (where u.relation = capture_id.relation and strpos(u.source, mark) > 0),
    greatest(max(u.id), last, 0) + 1)
  from {schema}.unlisted_triggers() u
  where u.kind = capture_id.kind
$$;
