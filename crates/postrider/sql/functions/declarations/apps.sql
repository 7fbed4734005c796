-- Remembers what each app declares, and notices what it drops.
--
-- `app_declaration` has a row for each subscription, job kind, periodic job, watch and timer, with
-- the app that declared it last. An app is known by its name. Without one, programs that share a
-- subscription or kind are versions of one app. `app_session` has what each process declares.
--
-- A declaration is *dropped* if the latest start of its app lacked it, or a running version does.
-- That has no effect while another process still declares it, so deployments can roll. After that,
-- a periodic job is paused if its row `pauses`, until somebody declares or resumes it.
--
-- The functions lock the table for their one statement, because they change many rows in no order.

-- Lists what an app can declare. `object` outlasts a rename; `label` is how a start names it.
create or replace function {schema}.declarable_objects()
  returns table (object text, label text, sort text, name text, id integer)
  language sql stable as $$
  select 'subscription ' || s.id, 'subscription ' || s.name collate "default",
    case s.source when 'enqueue' then 'job kind' else 'subscription' end,
    s.name collate "default", s.id
  from {schema}.subscription s
  where s.deleted_at is null and not {schema}.is_own(s.name)
  union all
  select 'periodic ' || p.id, 'periodic ' || p.name collate "default", 'periodic job',
    p.name collate "default", p.id
  from {schema}.periodic p
  union all
  select 'watch ' || w.id, 'watch ' || w.id,
    case when w.timer is null then 'watch' else 'timer' end,
    case when w.timer is null
      then format('%I.%I %s', w.schema_name, w.table_name, w.type collate "default")
      else {schema}.timer_kind_name(w) end,
    w.id
  from {schema}.watch w
$$;

create or replace function {schema}.objects_labelled(labels text[]) returns text[]
  language sql stable as $$
  select array(
    select o.object from {schema}.declarable_objects() o
    where o.label in (select unnest(labels)) order by o.object)
$$;

-- Lists the dropped declarations. `is_running` says that a process still declares one.
create or replace function {schema}.dropped_declarations()
  returns table (object text, sort text, name text, app_id uuid, app_name text,
    is_running boolean, is_paused boolean)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  with live as materialized (
    select o.id, a.app_id, a.objects
    from {schema}.session o
    left join {schema}.app_session a on a.session_id = o.id
    where o.ended_at is null and o.expires_at >= now()
  ),

  -- Workers without an app, as those of older packages, say only what they handle, and may declare
  -- its periodic jobs too.
  handled as materialized (
    select distinct s.id, s.name
    from live l
    join {schema}.registration r on r.session_id = l.id
    join {schema}.subscription s on s.id = r.subscription_id and s.sink = 'handler'
    where l.app_id is null
  ),

  running as materialized (
    select unnest(v.objects) as object from (select distinct l.objects from live l) v
    union
    select 'subscription ' || h.id from handled h
    union
    select 'periodic ' || p.id from {schema}.periodic p join handled h on h.name = p.kind
  ),

  planned as materialized (
    select coalesce(
      'subscription ' || a.subscription_id, 'periodic ' || a.periodic_id, 'watch ' || a.watch_id,
      '') as object
    from {schema}.applied a
  )

  select o.object, o.sort, o.name, d.app_id, d.app_name,
    o.object in (select r.object from running r), p.paused_at is not null
  from {schema}.app_declaration d
  join {schema}.declarable_objects() o on o.object = d.object
  left join {schema}.periodic p on o.sort = 'periodic job' and p.id = o.id
  where (d.dropped_at is not null
      or d.has_run and d.app_id in (select l.app_id from live l)
        and o.object not in (select r.object from running r))
    and o.object not in (select x.object from planned x)
    -- An operator who has resumed a periodic job wants it.
    and (d.paused_at is null or p.paused_at is not null)
$$;

-- Returns what was dropped by a version that has come and gone, while all that run declare it. That
-- happens when an old worker restarts during a deployment.
create or replace function {schema}.objects_to_restore() returns text[] language sql stable as $$
  with versions as materialized (
    select a.app_id, a.objects, max(o.ended_at) as ended_at, bool_or(o.ended_at is null) as is_live
    from {schema}.app_session a
    join {schema}.session o on o.id = a.session_id
    where a.app_id in (select d.app_id from {schema}.app_declaration d where d.dropped_at is not null)
    group by a.app_id, a.objects
  )
  select array(
    select d.object
    from {schema}.app_declaration d
    join versions v on v.app_id = d.app_id
    where d.dropped_at is not null
    group by d.object
    having bool_and(d.object = any(v.objects)) filter (where v.is_live)
      and bool_or(v.ended_at > d.dropped_at and d.object <> all(v.objects)))
$$;

-- Returns the periodic jobs that are due to be paused.
create or replace function {schema}.objects_to_pause() returns text[] language sql stable as $$
  select array(
    select x.object
    from {schema}.dropped_declarations() x
    join {schema}.app_declaration d on d.object = x.object
    where x.sort = 'periodic job' and d.pauses and not x.is_running and not x.is_paused)
$$;

-- Pauses the dropped periodic jobs that no process declares any more, and returns their names.
create or replace function {schema}.pause_dropped() returns text[]
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  objects text[];
  names text[];
begin
  if {schema}.objects_to_pause() = '{}' and {schema}.objects_to_restore() = '{}' then
    return '{}';
  end if;

  lock table {schema}.app_declaration in exclusive mode;
  objects := {schema}.objects_to_restore();
  update {schema}.app_declaration d set dropped_at = null where d.object = any(objects);

  objects := {schema}.objects_to_pause();
  update {schema}.app_declaration d set paused_at = now(), dropped_at = coalesce(d.dropped_at, now())
    where d.object = any(objects);

  with paused as (
    update {schema}.periodic p set paused_at = now()
    where 'periodic ' || p.id = any(objects) and p.paused_at is null
    returning p.name
  )
  select array(select p.name from paused p order by p.name) into names;
  return names;
end
$$;

-- Lifts the pauses of `pause_dropped`, but not an operator's. The next tick stays, so that a
-- periodic job catches up as after downtime. The caller has locked `app_declaration`.
create or replace function {schema}.resume_declared(objects text[]) returns void
  language sql as $$
  update {schema}.periodic p set paused_at = null
  from {schema}.app_declaration d
  where d.object = 'periodic ' || p.id and d.paused_at = p.paused_at and d.object = any(objects);

  update {schema}.app_declaration d set paused_at = null
  where d.paused_at is not null and d.object = any(objects);
$$;

-- Returns the ids of the earlier versions of an app that declares these objects.
create or replace function {schema}.earlier_apps(name text, objects text[]) returns uuid[]
  language plpgsql stable as $$
declare
  -- Different apps may well declare one watch, so that tells less than a subscription does.
  marks text[] := coalesce(
    nullif(array(select o from unnest(objects) o where starts_with(o, 'subscription ')), '{}'),
    objects);
begin
  return array(
    select distinct d.app_id from {schema}.app_declaration d
    where d.app_name = name or d.app_name is null and d.object in (select unnest(marks))
    order by d.app_id);
end
$$;

-- Lists the subscriptions, kinds and timers that a start with these objects would drop, unless a
-- process of another app or without one runs them. An app without a name that shares nothing may be
-- a version of any other without a name, so theirs are listed as not certain.
create or replace function {schema}.objects_to_drop(app_name text, objects text[])
  returns table (sort text, name text, id integer, is_certain boolean)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select o.sort, o.name, o.id, own.ids <> '{}'
  from {schema}.earlier_apps(objects_to_drop.app_name, objects) own(ids)
  join {schema}.app_declaration d on d.app_id = any(own.ids)
    or own.ids = '{}' and objects_to_drop.app_name is null and d.app_name is null
  join {schema}.declarable_objects() o on o.object = d.object
  where o.sort in ('subscription', 'job kind', 'timer') and o.object <> all(objects_to_drop.objects)
    and not exists (
      select from {schema}.session s
      left join {schema}.app_session a on a.session_id = s.id
      where s.ended_at is null and s.expires_at >= now() and case
        when a.app_id is not null then a.app_id <> d.app_id and o.object = any(a.objects)
        -- A session of a fleet's database has its app in that of the process's lease.
        else o.sort <> 'timer'
          and not exists (
            select from {schema}.app_session b join {schema}.session t on t.id = b.session_id
            where t.name = s.name and t.ended_at is null)
          and exists (
            select from {schema}.registration r where r.session_id = s.id and r.subscription_id = o.id)
        end)
$$;

-- Stores what a start declares, and returns the id of its app with those objects. The periodic jobs
-- that it has `disabled` count as dropped and pause, whoever has declared them.
create or replace function {schema}.declare_app(
  name text, labels text[], disabled text[], pauses boolean, out id uuid, out objects text[])
  language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $$
declare
  earlier_ids uuid[];
begin
  lock table {schema}.app_declaration in exclusive mode;
  delete from {schema}.app_declaration d
    where d.object not in (select o.object from {schema}.declarable_objects() o);

  objects := {schema}.objects_labelled(labels);
  earlier_ids := {schema}.earlier_apps(name, objects);
  id := coalesce(earlier_ids[1], gen_random_uuid());

  update {schema}.app_declaration d
    set app_id = id, app_name = name, pauses = declare_app.pauses,
      dropped_at = coalesce(d.dropped_at, now())
    where d.app_id = any(earlier_ids) and d.object not in (select unnest(objects));

  insert into {schema}.app_declaration as d (object, app_id, app_name, pauses, dropped_at)
    select o, id, name, declare_app.pauses, null from unnest(objects) o
    union all
    select o, id, name, true, now() from unnest({schema}.objects_labelled(disabled)) o
    where o <> all(objects)
    on conflict (object) do update
    set app_id = excluded.app_id, app_name = excluded.app_name, pauses = excluded.pauses,
      dropped_at = excluded.dropped_at, has_run = false;

  perform {schema}.resume_declared(objects);
end
$$;

-- Notes that a session runs the version of an app that declares these objects.
create or replace function {schema}.register_app(session uuid, app uuid, objects text[])
  returns void language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  lock table {schema}.app_declaration in exclusive mode;
  insert into {schema}.app_session values (session, app, objects) on conflict do nothing;

  update {schema}.app_declaration d set has_run = true, dropped_at = null
    where d.object in (select unnest(objects)) and (not d.has_run or d.dropped_at is not null);
  perform {schema}.resume_declared(objects);
end
$$;

-- Takes declarations from their apps, because an operator or a plan file declares them now.
create or replace function {schema}.take_from_apps(labels text[]) returns void
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  objects text[] := {schema}.objects_labelled(labels);
begin
  lock table {schema}.app_declaration in exclusive mode;
  perform {schema}.resume_declared(objects);
  delete from {schema}.app_declaration d where d.object in (select unnest(objects));
end
$$;
