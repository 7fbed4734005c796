-- Remembers what each app declares, and notices what it no longer declares. Without this, a
-- periodic job that was removed from the code would go on enqueueing jobs. A starting process calls
-- `declare_app`, and `register_app` for its session. Engines call `pause_dropped` during
-- maintenance.
--
-- Terms:
-- - An *object* is a subscription, a job kind, a periodic job, a watch or a timer.
-- - An *app* is a program that declares objects when it starts. It is known by its name. Programs
--   without a name are one app if they share a subscription or a kind.
-- - An *app version* is an app with one particular set of objects.
-- - An object is *dropped* if the latest start of its app did not declare it, or if the app is
--   running and none of its processes does.
--
-- `app_declaration` has a row for each object, with the app that declared it last. `app_session`
-- has the app version of each process.
--
-- A drop has no effect while any process still declares the object, so that a deployment can
-- replace its processes one by one. After that, a periodic job is paused if `pauses` is true in
-- its row of `app_declaration`. It stays paused until somebody declares or resumes it.
--
-- The functions that write lock all of `app_declaration`, because they change many rows in no
-- particular order.

-- Lists all objects. `object`, such as 'subscription 7', is made from the id, so it outlasts a
-- rename. `label`, such as 'subscription mail', is how an app names the object when it starts.
-- `sort`, such as 'job kind', and `name` are what people see.
create or replace function {schema}.declarable_objects()
  returns table (object text, label text, sort text, name text, id integer)
  language sql stable as $$
  select 'subscription ' || s.id,
    'subscription ' || s.name collate "default",
    case s.source when 'enqueue' then 'job kind' else 'subscription' end,
    s.name collate "default",
    s.id
  from {schema}.subscription s
  where s.deleted_at is null and not {schema}.is_own(s.name)

  union all

  select 'periodic ' || p.id,
    'periodic ' || p.name collate "default",
    'periodic job',
    p.name collate "default",
    p.id
  from {schema}.periodic p

  union all

  select 'watch ' || w.id,
    'watch ' || w.id,
    case when w.timer is null then 'watch' else 'timer' end,
    case
      when w.timer is null
        then format('%I.%I %s', w.schema_name, w.table_name, w.type collate "default")
      else {schema}.timer_kind_name(w)
    end,
    w.id
  from {schema}.watch w
$$;

-- Returns the objects that have these labels, in sorted order.
create or replace function {schema}.objects_labelled(labels text[]) returns text[]
  language sql stable as $$
  select array(
    select o.object
    from {schema}.declarable_objects() o
    where o.label in (select unnest(labels))
    order by o.object)
$$;

-- Lists the dropped objects, each with its app. `is_running` says that some process still declares
-- the object, and `is_paused` that it is a paused periodic job.
create or replace function {schema}.dropped_declarations()
  returns table (object text, sort text, name text, app_id uuid, app_name text,
    is_running boolean, is_paused boolean)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  with
  -- The live sessions, each with its app version if it has one.
  live as materialized (
    select o.id, a.app_id, a.objects
    from {schema}.session o
    left join {schema}.app_session a on a.session_id = o.id
    where o.ended_at is null and o.expires_at >= now()
  ),

  -- The subscriptions and kinds of the workers without an app, such as those of older packages.
  handled as materialized (
    select distinct s.id, s.name
    from live l
    join {schema}.registration r on r.session_id = l.id
    join {schema}.subscription s on s.id = r.subscription_id and s.sink = 'handler'
    where l.app_id is null
  ),

  -- The objects that some process declares. A worker without an app says only what it handles, so
  -- it is assumed to declare the periodic jobs of those kinds too.
  running as materialized (
    select unnest(v.objects) as object from (select distinct l.objects from live l) v
    union
    select 'subscription ' || h.id from handled h
    union
    select 'periodic ' || p.id from {schema}.periodic p join handled h on h.name = p.kind
  ),

  -- The objects that plan files declare, which no app can drop. `applied` also lists endpoints,
  -- which have none of these ids. They yield '', because a null would keep the `not in` below from
  -- ever being true.
  planned as materialized (
    select coalesce(
      'subscription ' || a.subscription_id, 'periodic ' || a.periodic_id, 'watch ' || a.watch_id,
      '') as object
    from {schema}.applied a
  )

  select o.object, o.sort, o.name, d.app_id, d.app_name,
    o.object in (select r.object from running r),
    p.paused_at is not null
  from {schema}.app_declaration d
  join {schema}.declarable_objects() o on o.object = d.object
  left join {schema}.periodic p on o.sort = 'periodic job' and p.id = o.id
  where (
      -- The latest start did not declare the object.
      d.dropped_at is not null
      -- Or a process has run with the object since it was declared, and the app now runs without
      -- it, as after a rollback.
      or d.has_run
        and d.app_id in (select l.app_id from live l)
        and o.object not in (select r.object from running r))
    and o.object not in (select x.object from planned x)
    -- If an operator has resumed a periodic job that was paused here, the job is still wanted.
    and (d.paused_at is null or p.paused_at is not null)
$$;

-- Returns the dropped objects whose drop should be undone: the app version that dropped them has
-- stopped again, and all running ones declare them. For example, an old worker restarts during a
-- deployment, which drops the objects that only the new code has, and is then replaced.
create or replace function {schema}.objects_to_restore() returns text[] language sql stable as $$
  with app_versions as materialized (
    select a.app_id, a.objects,
      max(o.ended_at) as ended_at,
      bool_or(o.ended_at is null) as is_live
    from {schema}.app_session a
    join {schema}.session o on o.id = a.session_id
    where a.app_id in (
      select d.app_id from {schema}.app_declaration d where d.dropped_at is not null)
    group by a.app_id, a.objects
  )

  select array(
    select d.object
    from {schema}.app_declaration d
    join app_versions v on v.app_id = d.app_id
    where d.dropped_at is not null
    group by d.object
    -- Every live app version declares the object, and one that does not has ended since the drop.
    having bool_and(d.object = any(v.objects)) filter (where v.is_live)
      and bool_or(v.ended_at > d.dropped_at and d.object <> all(v.objects)))
$$;

-- Returns the dropped periodic jobs that should be paused now, because no process declares them.
create or replace function {schema}.objects_to_pause() returns text[] language sql stable as $$
  select array(
    select x.object
    from {schema}.dropped_declarations() x
    join {schema}.app_declaration d on d.object = x.object
    where x.sort = 'periodic job' and d.pauses and not x.is_running and not x.is_paused)
$$;

-- Pauses the dropped periodic jobs that no process declares any more, and returns their names.
-- Before that, it undoes the drops that `objects_to_restore` finds.
create or replace function {schema}.pause_dropped() returns text[]
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  objects text[];
  names text[];
begin
  -- Usually there is nothing to do, and then no lock is needed.
  if {schema}.objects_to_pause() = '{}' and {schema}.objects_to_restore() = '{}' then
    return '{}';
  end if;

  lock table {schema}.app_declaration in exclusive mode;

  objects := {schema}.objects_to_restore();
  update {schema}.app_declaration d
  set dropped_at = null
  where d.object = any(objects);

  -- Both tables get the same `paused_at`, by which `resume_declared` recognizes this pause.
  objects := {schema}.objects_to_pause();
  update {schema}.app_declaration d
  set paused_at = now(), dropped_at = coalesce(d.dropped_at, now())
  where d.object = any(objects);

  with paused as (
    update {schema}.periodic p
    set paused_at = now()
    where 'periodic ' || p.id = any(objects) and p.paused_at is null
    returning p.name
  )
  select array(select p.name from paused p order by p.name) into names;

  return names;
end
$$;

-- Resumes those of the objects that `pause_dropped` has paused. A pause by an operator stays. The
-- time of the next tick is not moved, so a periodic job catches up as it does after downtime. The
-- caller has locked `app_declaration`.
create or replace function {schema}.resume_declared(objects text[]) returns void
  language sql as $$
  update {schema}.periodic p
  set paused_at = null
  from {schema}.app_declaration d
  where d.object = 'periodic ' || p.id and d.paused_at = p.paused_at and d.object = any(objects);

  update {schema}.app_declaration d
  set paused_at = null
  where d.paused_at is not null and d.object = any(objects);
$$;

-- Returns the ids under which a starting app is already known: that of the app with its name, and
-- those of the apps without a name with which it shares an object.
create or replace function {schema}.earlier_apps(name text, objects text[]) returns uuid[]
  language plpgsql stable as $$
declare
  -- Different apps may well declare the same watch. So only subscriptions and kinds identify an
  -- app. If the app has neither, all its objects do.
  identifying_objects text[] := coalesce(
    nullif(array(select o from unnest(objects) o where starts_with(o, 'subscription ')), '{}'),
    objects);
begin
  return array(
    select distinct d.app_id
    from {schema}.app_declaration d
    where d.app_name = name
      or d.app_name is null and d.object in (select unnest(identifying_objects))
    order by d.app_id);
end
$$;

-- Lists the subscriptions, kinds and timers that an app would drop if it started with these
-- objects. It leaves out those that a process of another app, or one without an app, is running.
--
-- If the app has no name and shares no object with a known app, `earlier.ids` is empty. It may then
-- be a new app version of any app without a name. The objects of all those apps are listed, and
-- `is_certain` is false.
create or replace function {schema}.objects_to_drop(app_name text, objects text[])
  returns table (sort text, name text, id integer, is_certain boolean)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select o.sort, o.name, o.id, earlier.ids <> '{}'
  from {schema}.earlier_apps(objects_to_drop.app_name, objects) earlier(ids)
  join {schema}.app_declaration d
    on d.app_id = any(earlier.ids)
    or earlier.ids = '{}' and objects_to_drop.app_name is null and d.app_name is null
  join {schema}.declarable_objects() o on o.object = d.object
  where o.sort in ('subscription', 'job kind', 'timer')
    and o.object <> all(objects_to_drop.objects)
    and not exists (
      select from {schema}.session s
      left join {schema}.app_session a on a.session_id = s.id
      where s.ended_at is null
        and s.expires_at >= now()
        and case
          -- A process of another app declares the object.
          when a.app_id is not null then a.app_id <> d.app_id and o.object = any(a.objects)
          -- A process without an app handles the object. A process of a fleet has two sessions with
          -- the same name, and only the one with the fleet's lease has the app. So a session does
          -- not count if its `twin` has an app.
          else o.sort <> 'timer'
            and not exists (
              select from {schema}.app_session twin_app
              join {schema}.session twin on twin.id = twin_app.session_id
              where twin.name = s.name and twin.ended_at is null)
            and exists (
              select from {schema}.registration r
              where r.session_id = s.id and r.subscription_id = o.id)
        end)
$$;

-- Stores what an app declares when it starts. Returns the app's id, and the objects that `labels`
-- name. `pauses` says whether the periodic jobs that the app drops will be paused. `disabled`
-- labels the periodic jobs that the app turns off. They count as dropped and will be paused,
-- whoever has declared them.
create or replace function {schema}.declare_app(
  name text, labels text[], disabled text[], pauses boolean, out id uuid, out objects text[])
  language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $$
declare
  earlier_ids uuid[];
begin
  lock table {schema}.app_declaration in exclusive mode;

  -- Forgets the objects that have been deleted.
  delete from {schema}.app_declaration d
  where d.object not in (select o.object from {schema}.declarable_objects() o);

  objects := {schema}.objects_labelled(labels);
  earlier_ids := {schema}.earlier_apps(name, objects);
  id := coalesce(earlier_ids[1], gen_random_uuid());

  -- Drops the objects that only earlier app versions declare.
  update {schema}.app_declaration d
  set app_id = id,
    app_name = name,
    pauses = declare_app.pauses,
    dropped_at = coalesce(d.dropped_at, now())
  where d.app_id = any(earlier_ids) and d.object not in (select unnest(objects));

  -- Gives this app the objects that it declares, and the disabled ones as already dropped.
  insert into {schema}.app_declaration as d (object, app_id, app_name, pauses, dropped_at)
  select o, id, name, declare_app.pauses, null
  from unnest(objects) o
  union all
  select o, id, name, true, now()
  from unnest({schema}.objects_labelled(disabled)) o
  where o <> all(objects)
  on conflict (object) do update
  set app_id = excluded.app_id,
    app_name = excluded.app_name,
    pauses = excluded.pauses,
    dropped_at = excluded.dropped_at,
    has_run = false;

  perform {schema}.resume_declared(objects);
end
$$;

-- Notes that a session runs the app version with these objects, none of which is then dropped.
create or replace function {schema}.register_app(session uuid, app uuid, objects text[])
  returns void language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  lock table {schema}.app_declaration in exclusive mode;
  insert into {schema}.app_session values (session, app, objects) on conflict do nothing;

  update {schema}.app_declaration d
  set has_run = true, dropped_at = null
  where d.object in (select unnest(objects)) and (not d.has_run or d.dropped_at is not null);

  perform {schema}.resume_declared(objects);
end
$$;

-- Takes objects away from their apps, because an operator or a plan file declares them now.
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
