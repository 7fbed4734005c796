-- The schedules that an application sets while it runs, each for a tenant, a job kind and a key.
--
-- Only engines evaluate cron expressions. An engine reads the schedules that are due, and makes a
-- *plan* for each: the ticks that get a job now, and the next tick. It passes the plans to
-- `fire_schedules`.
--
-- A row of `schedule` has:
--
--   kind          a name that its kind has or had
--   cron          null only for a schedule that was deleted while its tenant was moving here
--   counts_from   when its times were changed; null once an engine has computed the next tick
--   due_at        when an engine next looks at it: at the change, and then at each tick
--   revision      raised by each change and tick. An engine's plan is valid only for the revision
--                 that it has read, so each tick gets one job

-- Returns all names of a job kind, the oldest first, or just this one if there is no such kind.
create or replace function {schema}.names_of_kind(kind text) returns text[]
  language plpgsql stable as $$
begin
  return coalesce(
    (select s.former_names || array[s.name::text collate "default"] from {schema}.subscription s
     where s.name = {schema}.current_name(kind) and s.deleted_at is null),
    array[kind]);
end
$$;

-- Returns a schedule, and locks it. All its fields are null if there is none.
create or replace function {schema}.lock_schedule(kind text, key text, tenant text)
  returns {schema}.schedule language plpgsql as $$
declare
  names text[] := {schema}.names_of_kind(kind);
  stored {schema}.schedule;
begin
  select * into stored from {schema}.schedule c
    where c.tenant = lock_schedule.tenant and c.kind = any(names) and c.key = lock_schedule.key
    for no key update;
  return stored;
end
$$;

-- Public API: creates or changes the schedule of a key in the caller's transaction. Each of its
-- ticks enqueues a job with this tenant, key and arguments. Returns `created`, `changed` or
-- `unchanged`.
-- - `cron`: Five fields, or a name such as `@daily`.
-- - `time_zone`: An IANA name, such as `Europe/Berlin`.
-- - `catch_up`: Which ticks get a job after a time without engines: `skip` for none, `once` for the
--   latest, or `all` for the latest hundred.
create or replace function {schema}.set_schedule(
  kind text, key text, cron text, arguments jsonb default '{}', time_zone text default 'UTC',
  tenant text default '', catch_up text default 'once')
  returns text language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := clock_timestamp();
  stored {schema}.schedule;
  keeps_times boolean;
begin
  if not exists (
    select from {schema}.subscription s
    where s.name = {schema}.current_name(set_schedule.kind) and s.source = 'enqueue'
      and s.deleted_at is null and not {schema}.is_own(s.name))
  then
    perform {schema}.refuse_kind(kind, batch_position => null);
  end if;

  perform {schema}.check_text('key', key, bytes_max => 1024, batch_position => null);
  perform {schema}.check_text('cron', cron, bytes_max => 255, batch_position => null);
  perform {schema}.check_text('time_zone', time_zone, bytes_max => 128, batch_position => null);

  -- Checks the arguments and the tenant as `enqueue` does. The nulls are the other options of
  -- `enqueue`, which a schedule does not have.
  perform {schema}.checked_due_at(
    arguments, null, null, null, null, tenant, key, null, null, null, null, null, null, at);

  perform {schema}.refuse('PR002', 'cron', format(
    'cron: %s is not a cron expression such as "30 2 * * *": %s', to_json(cron), p.problem))
  from {schema}.cron_problem(cron) p(problem)
  where p.problem is not null;

  if not {schema}.is_time_zone(time_zone) then
    perform {schema}.refuse('PR002', 'time_zone',
      format('time_zone: %s is not a time zone such as Europe/Berlin or UTC', to_json(time_zone)));
  elsif (catch_up in ('skip', 'once', 'all')) is not true then
    perform {schema}.refuse('PR002', 'catch_up', 'catch_up: must be skip, once or all');
  end if;

  -- Locks the schedule, or else creates it, in which case `stored` stays all nulls. If another
  -- transaction has just created it, the loop's next turn locks it. A schedule is stored under its
  -- kind's oldest name, which a rename does not change.
  loop
    stored := {schema}.lock_schedule(kind, key, tenant);
    exit when stored.id is not null;

    insert into {schema}.schedule
        (due_at, counts_from, tenant, kind, key, cron, time_zone, catch_up, arguments)
      values (at, at, tenant, ({schema}.names_of_kind(kind))[1], key, cron, time_zone, catch_up,
        arguments)
      on conflict on constraint a_key_has_one_schedule do nothing;
    exit when found;
  end loop;

  if stored.cron is distinct from cron then
    perform {schema}.warn_of_either_day(cron);
  end if;
  if stored.id is null then
    return 'created';
  end if;

  -- The next tick stays as it is if the expression and the zone are the same. A schedule without a
  -- `due_at` has no next tick, and is planned anew.
  keeps_times := stored.due_at is not null
    and (stored.cron, stored.time_zone) is not distinct from (cron, time_zone);
  if keeps_times and (stored.arguments, stored.catch_up) = (arguments, catch_up) then
    return 'unchanged';
  end if;

  update {schema}.schedule c
    set cron = set_schedule.cron, time_zone = set_schedule.time_zone,
      catch_up = set_schedule.catch_up, arguments = set_schedule.arguments,
      due_at = case when keeps_times then c.due_at else at end,
      counts_from = case when keeps_times then c.counts_from else at end,
      next_tick_at = case when keeps_times then c.next_tick_at end,
      problem = null, revision = c.revision + 1
    where c.id = stored.id;
  -- A row without a `cron` stood for a deleted schedule.
  return case when stored.cron is null then 'created' else 'changed' end;
end
$$;

-- Public API: deletes a schedule in the caller's transaction, and returns whether there was one.
-- The jobs that it has enqueued stay.
create or replace function {schema}.delete_schedule(kind text, key text, tenant text default '')
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  stored {schema}.schedule;
begin
  perform {schema}.check_text('kind', kind, bytes_max => 128, batch_position => null);
  perform {schema}.check_text('key', key, bytes_max => 1024, batch_position => null);
  perform {schema}.check_text('tenant', tenant, bytes_max => 255, batch_position => null);

  stored := {schema}.lock_schedule(kind, key, tenant);
  delete from {schema}.schedule c where c.id = stored.id;

  -- If the tenant is moving to this database, a copy of the schedule may still be on its way. A row
  -- without a `cron` keeps `tenant_import_schedule` from storing that copy.
  if {schema}.tenant_is_moving(tenant) and ({schema}.tenant_moving()).is_target then
    insert into {schema}.schedule (due_at, tenant, kind, key, time_zone, catch_up, arguments)
      values (now(), tenant, ({schema}.names_of_kind(kind))[1], key, 'UTC', 'skip', '{}')
      on conflict on constraint a_key_has_one_schedule do nothing;
  end if;
  return stored.cron is not null;
end
$$;

-- Public API: returns up to 1,000 of a tenant's schedules with an id above `after`, by id.
-- `next_tick_at` is null until an engine has seen the last change of its times, and `problem` says
-- why its ticks get no job.
create or replace function {schema}.list_schedules(
  tenant text default '', only_kind text default null, only_key text default null,
  after bigint default 0)
  returns table (id bigint, kind text, key text, cron text, time_zone text, arguments jsonb,
    catch_up text, next_tick_at timestamptz, last_tick_at timestamptz, last_job_id bigint,
    problem text)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan set jit = off as $$
declare
  names text[] := {schema}.names_of_kind(only_kind);
begin
  return query
  select c.id, {schema}.current_name(c.kind collate "default"), c.key, c.cron, c.time_zone,
    c.arguments, c.catch_up, c.next_tick_at, c.last_tick_at, c.last_job_id, c.problem
  from {schema}.schedule c
  where c.tenant = list_schedules.tenant and c.id > coalesce(after, 0) and c.cron is not null
    and (only_kind is null or c.kind = any(names)) and (only_key is null or c.key = only_key)
  order by c.id limit 1000;
end
$$;

-- Enqueues the jobs of an engine's plans, and stores the next ticks. A plan has the `id` and the
-- `revision` of its schedule, the `ticks` that get a job, the `next` tick and any `problem`.
-- Returns how many schedules have advanced, and how many jobs they have enqueued.
create or replace function {schema}.fire_schedules(plans jsonb, at timestamptz,
  out advanced integer, out enqueued integer)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  locked bigint[];
begin
  -- A writer locks `job` before it draws ids; see `enqueue`.
  lock table only {schema}.job in row exclusive mode;

  -- A schedule that has changed since its plan was made, or is being changed, is left out.
  locked := array(
    select c.id
    from jsonb_to_recordset(plans) p(id bigint, revision bigint)
    cross join lateral (
      select c.id from {schema}.schedule c where c.id = p.id and c.revision = p.revision
      for no key update skip locked) c);
  advanced := cardinality(locked);

  -- The ticks of a moving tenant wait, so that the two databases cannot both enqueue the same one.
  if ({schema}.tenant_moving()).id is not null then
    with waiting as (
      update {schema}.schedule c set due_at = at + interval '5 seconds'
      where c.id = any(locked) and {schema}.tenant_is_moving(c.tenant)
      returning c.id
    )
    select array(select unnest(locked) except select w.id from waiting w) into locked;
  end if;

  -- The remaining tenants are not moving, so their rows without a `cron` have no copy to keep out
  -- any more (see `delete_schedule`).
  delete from {schema}.schedule c where c.id = any(locked) and c.cron is null;

  -- Each plan with its schedule and its kind. `kind_id` is null if the kind is not declared. The
  -- `false` tells `lane_of` that the jobs are not batched.
  with planned as materialized (
    select c.id, c.tenant, c.kind, c.key, c.arguments, p.ticks, p.next, p.problem,
      s.id as kind_id, s.priority, s.lane_on_failure is not null as in_order,
      {schema}.lane_of(s.id, s.lane_by, c.tenant, c.key, false) as lane_id
    from jsonb_to_recordset(plans) p(id bigint, ticks timestamptz[], next timestamptz, problem text)
    cross join lateral (select * from {schema}.schedule c where c.id = p.id limit 1) c
    left join lateral (
      select * from {schema}.subscription s
      where s.name = (select {schema}.current_name(c.kind collate "default"))
        and s.source = 'enqueue' and s.deleted_at is null
      limit 1) s on true
    where p.id = any(locked)
  ),

  -- Draws a job id for each tick, in the order of the ticks.
  ticked as materialized (
    select t.*, nextval('{schema_in_literal}.job_id_seq') as job_id
    from (
      select p.*, u.tick_at
      from planned p, unnest(p.ticks) u(tick_at)
      where p.kind_id is not null
      order by u.tick_at, p.id) t
  ),

  {add_jobs(
    source => ticked t,
    id => t.job_id,
    subscription_id => t.kind_id,
    origin => 'enqueue',
    priority => t.priority,
    tenant => t.tenant,
    created_at => at,
    arguments => t.arguments,
    idempotency_key => gen_random_uuid(),
    key => t.key,
    tick_at => t.tick_at,
    lane_id => t.lane_id,
    place => case when t.in_order then t.job_id end)},

  moved as (
    update {schema}.schedule c
    set due_at = p.next, next_tick_at = p.next, counts_from = null, revision = c.revision + 1,
      last_tick_at = coalesce(latest.tick_at, c.last_tick_at),
      last_job_id = coalesce(latest.job_id, c.last_job_id),
      problem = case
        when p.kind_id is null
          then format('the kind %s is not declared, so its ticks are skipped', p.kind)
        else p.problem
      end
    from planned p
    left join (
      select t.id, max(t.tick_at) as tick_at, max(t.job_id) as job_id from ticked t group by t.id
    ) latest on latest.id = p.id
    where c.id = p.id
  )

  select count(*) into enqueued from ticked;
end
$$;

-- Imports a schedule into the database to which its tenant is moving, unless the application has
-- already set or deleted it here. `copy` is its row in the other database, as JSON.
create or replace function {schema}.tenant_import_schedule(copy jsonb) returns void
  language plpgsql as $$
declare
  c {schema}.schedule := jsonb_populate_record(null::{schema}.schedule, copy - 'arguments');
begin
  insert into {schema}.schedule (due_at, counts_from, next_tick_at, last_tick_at, last_job_id,
      tenant, kind, key, cron, time_zone, catch_up, arguments, problem)
    select c.due_at, c.counts_from, c.next_tick_at, c.last_tick_at,
      {schema}.tenant_new_id('job', c.last_job_id), c.tenant, ({schema}.names_of_kind(c.kind))[1],
      c.key, c.cron, c.time_zone, c.catch_up, (copy ->> 'arguments')::jsonb, c.problem
    where ({schema}.lock_schedule(c.kind, c.key, c.tenant)).id is null
    on conflict on constraint a_key_has_one_schedule do nothing;
end
$$;
