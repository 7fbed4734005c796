-- Groups of jobs. A group has no counter: engines watch one unfinished member of each closed group,
-- and count the members when none is left.
--
-- Engines look only at groups with a `group_call`. Closing leaves one, which stays until the
-- watched job is marked `is_awaited`. The end of such a job leaves the next, by a trigger, so it
-- does not matter who ends it. A running job is not marked, because that would fail its handler's
-- transaction under REPEATABLE READ.
--
-- A transaction that adds jobs shares a lock on the group's key, and finishing needs it
-- exclusively.

-- Leaves a call for a closed group, or for the groups of an awaited job that has ended. Debounced
-- jobs are marked too, for their successors.
create or replace function {schema}.call_group() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if tg_op <> 'DELETE' then
    insert into {schema}.group_call (group_id) values (new.id);
    return null;
  end if;

  insert into {schema}.group_call (job_id) values (old.id);
  -- A child cannot be debounced.
  if old.debounced_at is not null then
    perform {schema}.wake_successors(old);
  elsif old.state = 'running' then
    perform {schema}.keep_child_output(old.id);
  end if;
  return null;
end
$$;

-- Returns the tenant of another open group for which the closing of an empty one was probably
-- meant: only one of the two has a tenant, or theirs differ only in case and blanks. Other tenants
-- may use the same name.
create or replace function {schema}.meant_tenant(closed {schema}.job_group) returns text
  language plpgsql stable as $$
begin
  if exists (select from {schema}.group_member m where m.group_id = closed.id) then
    return null;
  end if;

  return (
    select g.tenant from (
      select o.id, o.tenant from {schema}.job_group o
      where o.name = closed.name and o.name <> '' and o.finished_at is null and o.closed_at is null
        and closed.tenant = ''
      union all
      select o.id, o.tenant from {schema}.job_group o
      where o.name = closed.name and o.name <> '' and o.finished_at is null and o.closed_at is null
        and lower(btrim(o.tenant) collate "C") in ('', lower(btrim(closed.tenant) collate "C"))) g
    where g.id <> closed.id and (select true from {schema}.group_member m
      where m.group_id = g.id limit 1) limit 1);
end
$$;

-- Refuses to close a group that has a `meant_tenant`, if `postrider.strict` is set. Otherwise it
-- warns, and the group finishes only after the other is closed, so that no event comes too early.
create or replace function {schema}.check_group_tenant(closing {schema}.job_group) returns void
  language plpgsql as $$
declare
  meant text := case when closing.closed_at is null then {schema}.meant_tenant(closing) end;
  problem text := format('tenant: the jobs of the group %s have %s, not %s', to_json(closing.name),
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

  raise warning '%', problem using hint = advice,
    detail = 'The empty group finishes once the other is closed. With `strict`, it is refused.';
end
$$;

-- Public API: closes a group. Once its jobs have ended, it finishes with an event of this type.
-- `tenant` must be that of its jobs.
create or replace function {schema}.close_group(name text, type text, tenant text default '')
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  held {schema}.job_group := {schema}.hold_group(tenant, name);
begin
  perform {schema}.check_undeclared(type, null) where starts_with(type, 'postrider.');
  perform {schema}.check_unfit(type, '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}',
    null);
  perform {schema}.check_group_tenant(held);
  update {schema}.job_group g set closed_at = clock_timestamp(), type = close_group.type
    where g.id = held.id and g.closed_at is null;
  select * into held from {schema}.job_group g where g.id = held.id;
  if held.type <> type then
    perform {schema}.refuse('PR002', 'type',
      format('type: the group was closed with the type %s', held.type));
  end if;
end
$$;

-- Counts the members of a group by their state.
create or replace function {schema}.count_group(group_id bigint) returns jsonb
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return (
    select jsonb_build_object('total', count(*),
      'completed', count(*) filter (where m.state is null),
      'discarded', count(*) filter (where m.state = 'discarded'), 'cancelled',
      count(*) filter (where m.state = 'cancelled'))
    from (
      select coalesce((select j.state from {schema}.job j where j.id = m.job_id), m.ended_as,
        -- A job that existed before it joined may have ended before it was seen to be a member.
        case when m.was_found then (select h.state from {schema}.job_discarded h
          where h.id = m.job_id limit 1) end) as state
      from {schema}.group_member m where m.group_id = count_group.group_id offset 0) m);
end
$$;

-- Returns a group's counts. Those of its finish still hold if no job is left that could be retried.
create or replace function {schema}.current_counts(g {schema}.job_group) returns jsonb
  language sql stable as $$
  select case when g.counts @@ '$.total == $.completed' then g.counts
    else {schema}.count_group(g.id) end
$$;

-- Returns an event for a wait. That of a group gets the counts after any retries that have ended,
-- so a job that is retried from its wait can go on.
create or replace function {schema}.with_current_counts(e {schema}.event) returns {schema}.event
  language plpgsql stable as $$
declare
  totals jsonb := (
    select {schema}.current_counts(g) from {schema}.job_group g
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
  select case when g.finished_at is not null then 'finished'
    when g.closed_at is not null then 'closed' else 'open' end,
    c.total, c.total - c.completed - c.discarded - c.cancelled, c.completed, c.discarded,
    c.cancelled
  from {schema}.job_group g, jsonb_to_record({schema}.current_counts(g))
    c(total bigint, completed bigint, discarded bigint, cancelled bigint)
  where g.name = group_status.name and g.tenant = group_status.tenant
$$;

-- Finishes a closed group, or finds another member to watch. Skips a group to which jobs are being
-- added.
create or replace function {schema}.try_finish_group(g {schema}.job_group) returns void
  language plpgsql as $$
declare
  -- The newest members tend to end last. Going down from the previous one reads the others only
  -- once.
  awaited bigint := coalesce((
    select m.job_id from (
      (select n.job_id from {schema}.group_member n where n.group_id = g.id
        order by n.job_id desc limit 100)
      union all
      (select o.job_id from {schema}.group_member o
        where o.group_id = g.id and o.job_id < coalesce(g.awaited_job_id, 9223372036854775807)
        order by o.job_id desc)) m
    where (select true from {schema}.job j where j.id = m.job_id) limit 1), 0);
  totals jsonb;
begin
  update {schema}.job_group u set awaited_job_id = awaited
    where u.id = (select l.id from {schema}.job_group l
    where l.id = g.id and l.awaited_job_id is distinct from awaited for no key update skip locked);
  perform from {schema}.job_group l
    where l.id = g.id and l.finished_at is null and awaited = 0 for update skip locked;
  -- During its tenant's move, a group may have members in another database.
  if not found or exists (select from {schema}.tenant_move m
      where m.finished_at is null and {schema}.tenant_moves(g.tenant, m.tenant, m.shard)) then
    return;
  elsif {schema}.meant_tenant(g) is not null then
    return;
  end if;

  totals := {schema}.count_group(g.id);
  if not totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    -- A member was added or retried among those already read.
    update {schema}.job_group u set awaited_job_id = null where u.id = g.id;
    return;
  end if;

  update {schema}.job_group u set finished_at = clock_timestamp(), counts = totals
    where u.id = g.id;
  if starts_with(g.type, 'postrider.') then
    insert into {schema}.wait_call (subject_hash)
      values ({schema}.subject_hash(g.tenant, g.type, g.name));
  else
    perform {schema}.record_own(g.type, g.name, g.name, g.tenant, totals, null, null, null);
  end if;
end
$$;

-- Replaces the calls for ended jobs, among some above the id `after`, by calls for their groups.
-- Returns their ids. The trigger cannot do this, because a group that the job is just joining is
-- invisible to it.
create or replace function {schema}.call_groups_of_jobs(after bigint) returns bigint[]
  language plpgsql as $$
declare
  ids bigint[];
begin
  with ended as (
    delete from {schema}.group_call d
    where d.id = any(array(select c.id from {schema}.next_group_calls(1000, after) c
      where c.job_id is not null))
    returning d.id, d.job_id
  ), called as (
    insert into {schema}.group_call (group_id)
    select distinct m.group_id from ended e cross join lateral (
      select m.group_id from {schema}.group_member m
      where m.job_id = e.job_id and m.job_id > 0 offset 0) m
  )
  select array_agg(e.id) into ids from ended e;
  return ids;
end
$$;

-- Goes on cancelling a group, or finishes a closed one if it can. Returns the job to watch, 0 to
-- try again, or null if it needs no call.
create or replace function {schema}.check_group(group_id bigint) returns bigint
  language plpgsql as $$
declare
  g {schema}.job_group;
begin
  select * into g from {schema}.job_group o where o.id = group_id;
  if g.cancel_from is not null then
    select * into g from {schema}.job_group o where o.id = group_id for no key update skip locked;
    -- After its tenant's writes have switched, the other database goes on cancelling.
    perform {schema}.cancel_members(g) where found and not (
      {schema}.tenant_is_moving(g.tenant) and ({schema}.tenant_moving()).switched_at is not null);
    return 0;
  elsif g.closed_at is null or g.finished_at is not null then
    return null;
  end if;

  if not exists (select from {schema}.job j where j.id = g.awaited_job_id) then
    perform {schema}.try_finish_group(g);
    select * into g from {schema}.job_group o where o.id = group_id;
  end if;
  return case when g.finished_at is null then coalesce(g.awaited_job_id, 0) end;
end
$$;

-- Marks the pending ones among the watched jobs, and deletes the calls that are no longer needed.
-- The arrays pair each call with the result of `check_group`. Returns the ids of the deleted calls.
create or replace function {schema}.watch_members(call_ids bigint[], job_ids bigint[])
  returns bigint[] language plpgsql as $$
declare
  ids bigint[];
begin
  update {schema}.job j set is_awaited = true where j.ctid = any(array(
    select p.ctid from {schema}.job p
    where p.id = any(job_ids) and p.state = 'pending' and p.is_awaited is null
    for no key update skip locked));

  with answered as (
    delete from {schema}.group_call d where d.id = any(array(
      select c.id from unnest(call_ids, job_ids) c(id, job_id)
      where c.job_id is null or (select j.is_awaited from {schema}.job j where j.id = c.job_id)))
    returning d.id
  )
  select array_agg(a.id) into ids from answered a;
  return ids;
end
$$;

-- Answers some calls above the id `after`. Returns where to continue, which is 0 after the last.
create or replace function {schema}.finish_groups(after bigint) returns bigint
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  until timestamptz := clock_timestamp() + interval '100 milliseconds';
  c {schema}.group_call;
  seen integer := 0;
  resume_after bigint := 0;
  handled bigint[];
  call_ids bigint[];
  job_ids bigint[];
begin
  if not exists (select from {schema}.next_group_calls(1, after)) then
    return 0;
  elsif not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.groups', 11)) then
    return after;
  end if;

  handled := {schema}.call_groups_of_jobs(after);
  for c in select * from {schema}.next_group_calls(1000, after) loop
    if c.group_id is not null then
      call_ids := call_ids || c.id;
      job_ids := job_ids || {schema}.check_group(c.group_id);
    end if;
    seen := seen + 1;
    if seen = 1000 or clock_timestamp() > until then
      resume_after := c.id;
      exit;
    end if;
  end loop;

  -- Jobs are locked last, so that they are not locked while a large group is counted.
  perform {schema}.note_handled('group_call', handled || {schema}.watch_members(call_ids, job_ids));
  return resume_after;
end
$$;
