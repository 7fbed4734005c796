-- Groups of jobs: how one is closed, counted and finished. An application enqueues jobs as
-- *members* of a group, and then *closes* it. Once all members have ended, the group *finishes*,
-- and records an event with their counts.
--
-- A group has no counter, which the end of every member would have to update. Instead, a closed
-- group awaits one of its unfinished members, and when that has ended, another. The members are
-- counted only when no unfinished one is left.
--
-- Engines check only the groups that have a *wake-up*, which is a row of `group_call`:
--
-- 1. Closing a group wakes it.
-- 2. An engine chooses the member to await, and marks that job `is_awaited`. Only then does it
--    delete the wake-up. It does not mark a running job, because that would fail the handler's
--    transaction under REPEATABLE READ.
-- 3. When a marked job ends, a trigger inserts the next wake-up. So it does not matter who ends it.
--
-- A transaction that adds jobs to a group holds a key-share lock on the group's row. Finishing
-- needs the exclusive lock, so a group cannot finish while jobs are being added.

-- The trigger that inserts wake-ups. It fires on `job_group` for a group that is closed and
-- unfinished, and on `job` when an awaited job ends.
create or replace function {schema}.call_group() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  -- Only the trigger on `job` fires for deletes.
  if tg_op <> 'DELETE' then
    insert into {schema}.group_call (group_id) values (new.id);
    return null;
  end if;

  insert into {schema}.group_call (job_id) values (old.id);

  -- `is_awaited` has two further uses. A debounced job is marked so that its end wakes the jobs
  -- that come after it, and is never a child. Any other job that was running may be a child that
  -- has just completed, whose parent needs its output.
  if old.debounced_at is not null then
    perform {schema}.wake_successors(old);
  elsif old.state = 'running' then
    perform {schema}.keep_child_output(old.id);
  end if;

  return null;
end
$$;

-- Detects that a group was closed with the wrong tenant. If the group `closed` has no members, this
-- looks for an open group of the same name that has some, and returns the tenant of that group.
-- Otherwise it returns null.
--
-- Different tenants may use the same name on purpose. So the other group counts only if just one of
-- the two has a tenant, or if their tenants differ only in case and surrounding blanks.
create or replace function {schema}.meant_tenant(closed {schema}.job_group) returns text
  language plpgsql stable as $$
begin
  if exists (select from {schema}.group_member m where m.group_id = closed.id) then
    return null;
  end if;

  -- `g.name <> ''` only repeats the predicate of the index job_group_of_name.
  return (
    select namesake.tenant
    from (
      -- The closed group has no tenant, so the other may have any.
      select g.id, g.tenant
      from {schema}.job_group g
      where g.name = closed.name and g.name <> ''
        and g.finished_at is null and g.closed_at is null
        and closed.tenant = ''
      union all
      -- The other group has no tenant, or nearly the same.
      select g.id, g.tenant
      from {schema}.job_group g
      where g.name = closed.name and g.name <> ''
        and g.finished_at is null and g.closed_at is null
        and lower(btrim(g.tenant) collate "C") in ('', lower(btrim(closed.tenant) collate "C"))
    ) namesake
    where namesake.id <> closed.id
      and (select true from {schema}.group_member m where m.group_id = namesake.id limit 1)
    limit 1);
end
$$;

-- Objects to closing a group for which `meant_tenant` finds another tenant. With `postrider.strict`
-- it raises an error. Otherwise it only warns, and `try_finish_group` waits until the other group
-- is closed too, so that the group's event does not come too early.
create or replace function {schema}.check_group_tenant(closing {schema}.job_group) returns void
  language plpgsql as $$
declare
  meant text := case when closing.closed_at is null then {schema}.meant_tenant(closing) end;
  problem text := format('tenant: the jobs of the group %s have %s, not %s',
    to_json(closing.name),
    coalesce('the tenant ' || to_json(nullif(meant, '')), 'no tenant'),
    coalesce('the tenant ' || to_json(nullif(closing.tenant, '')), 'an empty one'));
  advice constant text := 'Close the group with the tenant of its jobs. If you meant an empty '
    'group, give it another name.';
begin
  if meant is null then
    return;
  elsif lower(current_setting('postrider.strict', true)) in ('on', 'true', '1') then
    perform {schema}.refuse('PR002', 'tenant', problem, advice);
  end if;

  raise warning '%', problem using
    hint = advice,
    detail = 'The empty group finishes once the other is closed. With `strict`, it is refused.';
end
$$;

-- Public API: closes a group. Once its jobs have ended, it finishes with an event of this type.
-- `tenant` must be that of its jobs.
create or replace function {schema}.close_group(name text, type text, tenant text default '')
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  the_group {schema}.job_group := {schema}.lock_group(tenant, name);
begin
  -- An engine records the group's event later, so errors are raised now, while the caller can see
  -- them. The first check rejects a reserved type. The second rejects a type that may not be
  -- recorded, or whose schema refuses these sample counts. The nulls are positions in a batch.
  perform {schema}.check_undeclared(type, null) where starts_with(type, 'postrider.');
  perform {schema}.check_unfit(
    type, '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}', null);
  perform {schema}.check_group_tenant(the_group);

  update {schema}.job_group g
    set closed_at = clock_timestamp(), type = close_group.type
    where g.id = the_group.id and g.closed_at is null;

  -- A group may be closed again, but only with the same type.
  select * into the_group from {schema}.job_group g where g.id = the_group.id;
  if the_group.type <> type then
    perform {schema}.refuse('PR002', 'type',
      format('type: the group was closed with the type %s', the_group.type));
  end if;
end
$$;

-- Counts the members of a group. Returns an object with `total`, `completed`, `discarded` and
-- `cancelled`. A member that has left `job` without an `ended_as` has completed.
create or replace function {schema}.count_group(group_id bigint) returns jsonb
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return (
    select jsonb_build_object(
      'total', count(*),
      'completed', count(*) filter (where member.state is null),
      'discarded', count(*) filter (where member.state = 'discarded'),
      'cancelled', count(*) filter (where member.state = 'cancelled'))
    from (
      -- A member's state, or null if it has completed. `offset 0` keeps these probes from being
      -- repeated for each count above.
      select coalesce(
        (select j.state from {schema}.job j where j.id = m.job_id),
        m.ended_as,
        -- A unique job that existed before it joined may have ended before its membership was
        -- visible, and then has no `ended_as`.
        case when m.was_found then
          (select h.state from {schema}.job_discarded h where h.id = m.job_id limit 1)
        end) as state
      from {schema}.group_member m
      where m.group_id = count_group.group_id
      offset 0) member);
end
$$;

-- Returns a group's counts, as `count_group` does. The counts that were stored at its finish serve
-- only if all members completed, because any other member may have been retried since.
create or replace function {schema}.current_counts(g {schema}.job_group) returns jsonb
  language sql stable as $$
  select case
    when g.counts @@ '$.total == $.completed' then g.counts
    else {schema}.count_group(g.id)
  end
$$;

-- Returns the event `e` as a wait receives it. Only the event of a group changes: it gets the
-- current counts, provided that all members have ended. So if an operator retries the failed
-- members and then the waiting job, that job sees their success.
create or replace function {schema}.with_current_counts(e {schema}.event) returns {schema}.event
  language plpgsql stable as $$
declare
  totals jsonb := (
    select {schema}.current_counts(g)
    from {schema}.job_group g
    where g.tenant = e.tenant and g.name = e.subject and g.type = e.type and g.counts = e.data);
begin
  if totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    e.data := totals;
  end if;

  return e;
end
$$;

-- Public API: returns a group's state (`open`, `closed` or `finished`) and counts its jobs. Returns
-- no row if there is no such group.
create or replace function {schema}.group_status(name text, tenant text default '')
  returns table (state text, total bigint, unfinished bigint, completed bigint, discarded bigint,
    cancelled bigint)
  language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select
    case
      when g.finished_at is not null then 'finished'
      when g.closed_at is not null then 'closed'
      else 'open'
    end,
    c.total,
    c.total - c.completed - c.discarded - c.cancelled,
    c.completed,
    c.discarded,
    c.cancelled
  from {schema}.job_group g,
    jsonb_to_record({schema}.current_counts(g))
      as c(total bigint, completed bigint, discarded bigint, cancelled bigint)
  where g.name = group_status.name and g.tenant = group_status.tenant
$$;

-- Chooses the next member that the closed group `g` awaits, or finishes the group if no unfinished
-- member is left. Does not finish a group to which jobs are being added.
create or replace function {schema}.try_finish_group(g {schema}.job_group) returns void
  language plpgsql as $$
declare
  -- An unfinished member, or 0 if there is none. The newest members tend to end last, so the 100
  -- newest are tried first. The search then goes down from the member that was awaited before, or
  -- the first time from the largest bigint. All searches together thus read each older member only
  -- once.
  awaited bigint := coalesce((
    select candidate.job_id
    from (
      (select newest.job_id
       from {schema}.group_member newest
       where newest.group_id = g.id
       order by newest.job_id desc
       limit 100)
      union all
      (select older.job_id
       from {schema}.group_member older
       where older.group_id = g.id
         and older.job_id < coalesce(g.awaited_job_id, 9223372036854775807)
       order by older.job_id desc)) candidate
    where (select true from {schema}.job j where j.id = candidate.job_id)
    limit 1), 0);
  totals jsonb;
begin
  update {schema}.job_group stored
    set awaited_job_id = awaited
    where stored.id = (
      select free.id
      from {schema}.job_group free
      where free.id = g.id and free.awaited_job_id is distinct from awaited
      for no key update skip locked);

  -- Locks the group if no member is unfinished. The lock is skipped while a transaction is adding a
  -- member. The group also stays unfinished while its tenant is moving, or while another group has
  -- the jobs that were meant for it (see `check_group_tenant`).
  perform
    from {schema}.job_group free
    where free.id = g.id and free.finished_at is null and awaited = 0
    for update skip locked;
  if not found or {is_group_moving(job_group => g)} then
    return;
  elsif {schema}.meant_tenant(g) is not null then
    return;
  end if;

  totals := {schema}.count_group(g.id);
  if not totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    -- A member was added or retried among those that the search had passed, so it starts over.
    update {schema}.job_group stored set awaited_job_id = null where stored.id = g.id;
    return;
  end if;

  update {schema}.job_group stored
    set finished_at = clock_timestamp(), counts = totals
    where stored.id = g.id;

  -- A group of children wakes the wait of its parent. Any other group records its event.
  if starts_with(g.type, 'postrider.') then
    insert into {schema}.wait_call (subject_hash)
      values ({schema}.subject_hash(g.tenant, g.type, g.name));
  else
    -- The group's name is the subject and the key. The event has no body, content type or headers.
    perform {schema}.record_own(g.type, g.name, g.name, g.tenant, totals, null, null, null);
  end if;
end
$$;

-- Replaces the wake-ups that name an ended job by wake-ups for that job's groups. It reads the next
-- 1,000 wake-ups above the id `after`, and returns the ids of those that it has deleted.
--
-- The trigger `call_group` cannot name the groups itself, because it does not see a group that the
-- job is just joining.
create or replace function {schema}.wake_groups_of_jobs(after bigint) returns bigint[]
  language plpgsql as $$
declare
  deleted_ids bigint[];
begin
  with ended as (
    delete from {schema}.group_call d
    where d.id = any(array(
      select c.id from {schema}.next_group_calls(1000, after) c where c.job_id is not null))
    returning d.id, d.job_id
  ),

  woken as (
    insert into {schema}.group_call (group_id)
    select distinct m.group_id
    from ended e
    cross join lateral (
      select m.group_id
      from {schema}.group_member m
      -- `job_id > 0` is the predicate of the index group_member_of_job.
      where m.job_id = e.job_id and m.job_id > 0
      offset 0) m
  )

  select array_agg(e.id) into deleted_ids from ended e;

  return deleted_ids;
end
$$;

-- Handles the wake-up of a group: goes on cancelling it, or finishes it if it can. Returns
--
--   a job's id  the member that the group awaits now
--   0           the group must be checked again
--   null        the group is open or finished, and needs no wake-up
create or replace function {schema}.check_group(group_id bigint) returns bigint
  language plpgsql as $$
declare
  the_group {schema}.job_group;
begin
  select * into the_group from {schema}.job_group g where g.id = group_id;

  -- The group is being cancelled, and members are left (see `group_cancel.sql`).
  if the_group.cancel_from is not null then
    select *
      into the_group
      from {schema}.job_group g
      where g.id = group_id
      for no key update skip locked;

    -- Once the writes of a moving tenant have switched, the other database goes on cancelling.
    perform {schema}.cancel_members(the_group)
      where found and not (
        {schema}.tenant_is_moving(the_group.tenant)
        and ({schema}.tenant_moving()).switched_at is not null);
    return 0;
  elsif the_group.closed_at is null or the_group.finished_at is not null then
    return null;
  end if;

  -- The awaited member has ended, or none has been chosen.
  if not exists (select from {schema}.job j where j.id = the_group.awaited_job_id) then
    perform {schema}.try_finish_group(the_group);
    select * into the_group from {schema}.job_group g where g.id = group_id;
  end if;

  return case when the_group.finished_at is null then coalesce(the_group.awaited_job_id, 0) end;
end
$$;

-- Sets `is_awaited` on the awaited members that are pending, and deletes the wake-ups that are no
-- longer needed. `call_ids` are the wake-ups. `job_ids` has the result of `check_group` for each: a
-- member, 0 or null. Returns the ids of the deleted wake-ups.
create or replace function {schema}.watch_members(call_ids bigint[], job_ids bigint[])
  returns bigint[] language plpgsql as $$
declare
  deleted_ids bigint[];
begin
  update {schema}.job j
    set is_awaited = true
    where j.ctid = any(array(
      select p.ctid
      from {schema}.job p
      where p.id = any(job_ids) and p.state = 'pending' and p.is_awaited is null
      for no key update skip locked));

  -- A wake-up is deleted if its group needs none (null), or once the awaited member is marked,
  -- because the end of that member will insert the next wake-up. No job has the id 0, so the
  -- wake-up of a group that must be checked again stays.
  with answered as (
    delete from {schema}.group_call d
    where d.id = any(array(
      select c.id
      from unnest(call_ids, job_ids) c(id, job_id)
      where c.job_id is null or (select j.is_awaited from {schema}.job j where j.id = c.job_id)))
    returning d.id
  )
  select array_agg(a.id) into deleted_ids from answered a;

  return deleted_ids;
end
$$;

-- Handles the wake-ups above the id `after`, up to 1,000 of them or for 100 milliseconds. Engines
-- call it in a loop, and only one works at a time. Returns the id after which to continue, which is
-- 0 after the last wake-up.
create or replace function {schema}.finish_groups(after bigint) returns bigint
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  until timestamptz := clock_timestamp() + interval '100 milliseconds';
  wake_up {schema}.group_call;
  seen integer := 0;
  resume_after bigint := 0;
  replaced_ids bigint[];
  wake_up_ids bigint[];
  awaited_job_ids bigint[];
begin
  if not exists (select from {schema}.next_group_calls(1, after)) then
    return 0;
  elsif not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.groups', 11)) then
    return after;
  end if;

  replaced_ids := {schema}.wake_groups_of_jobs(after);

  for wake_up in select * from {schema}.next_group_calls(1000, after) loop
    -- A wake-up that still names a job is left for a later call of `wake_groups_of_jobs`.
    if wake_up.group_id is not null then
      wake_up_ids := wake_up_ids || wake_up.id;
      awaited_job_ids := awaited_job_ids || {schema}.check_group(wake_up.group_id);
    end if;

    seen := seen + 1;
    if seen = 1000 or clock_timestamp() > until then
      resume_after := wake_up.id;
      exit;
    end if;
  end loop;

  -- The members are marked last, so that they are not locked while a large group is counted.
  -- `note_handled` lets later reads skip the deleted wake-ups (see `scan_position.sql`).
  perform {schema}.note_handled(
    'group_call', replaced_ids || {schema}.watch_members(wake_up_ids, awaited_job_ids));

  return resume_after;
end
$$;
