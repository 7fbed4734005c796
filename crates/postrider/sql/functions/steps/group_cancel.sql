-- Cancels groups of jobs, for `cancel_group` and for a parent that no longer needs its children.
-- The caller's transaction cancels up to 1,000 members, and engines cancel the rest through
-- `check_group` in `groups.sql`.
--
-- A group's `cancel_from` is the lowest id of a member that may still have to be cancelled. It is
-- null once there is none.

-- Cancels some members of the group `g`, from its `cancel_from` on, and advances `cancel_from`. The
-- caller has locked the group.
--
-- A cancelled member cancels its own children through a trigger, which calls this function again.
-- `members_max` therefore applies to the whole transaction, which keeps its count in the setting
-- `postrider.cancelled`.
create or replace function {schema}.cancel_members(g {schema}.job_group) returns void
  language plpgsql as $$
declare
  members_max constant integer := 1000;
  -- Only a group of children has a type that starts with `postrider.`.
  cancel_text text := case
    when starts_with(g.type, 'postrider.') then 'cancelled with its parent or group'
    else 'cancelled with its group'
  end;
  cancelled_so_far integer;
  member_id bigint;
  first_uncancelled_id bigint;
begin
  for member_id in
    select m.job_id
    from {schema}.group_member m
    where m.group_id = g.id
      and m.job_id >= g.cancel_from
      -- A unique job that existed before it joined is not cancelled, because others have asked for
      -- it too.
      and not m.was_found
      -- The member is unfinished, and has not been asked to stop yet.
      and (select j.cancel_requested_at is null from {schema}.job j where j.id = m.job_id)
    order by m.job_id
  loop
    cancelled_so_far := coalesce(nullif(current_setting('postrider.cancelled', true), ''), '0');

    -- Each generation of children nests the triggers deeper, so the depth is limited too.
    if cancelled_so_far >= members_max or pg_trigger_depth() > 8 then
      first_uncancelled_id := least(first_uncancelled_id, member_id);
      exit;
    end if;

    -- A member that another transaction has locked is left for later.
    perform from {schema}.job j where j.id = member_id for update skip locked;
    if found then
      perform set_config('postrider.cancelled', (cancelled_so_far + 1)::text, true);
      perform {schema}.cancel_enqueued(member_id, 'cancelled', cancel_text);
    else
      first_uncancelled_id := least(first_uncancelled_id, member_id);
    end if;
  end loop;

  update {schema}.job_group stored
    set cancel_from = first_uncancelled_id
    where stored.id = g.id and stored.cancel_from is distinct from first_uncancelled_id;
end
$$;

-- Marks a group as cancelled, and cancels its first members. A `cancel_from` of 0 starts with the
-- lowest id. The row of `group_call` is a wake-up, which makes engines cancel the rest.
create or replace function {schema}.begin_cancelling(group_id bigint) returns void
  language plpgsql as $$
declare
  the_group {schema}.job_group;
begin
  update {schema}.job_group g
    set cancelled_at = coalesce(g.cancelled_at, clock_timestamp()), cancel_from = 0
    where g.id = group_id
    returning g.* into the_group;

  insert into {schema}.group_call (group_id) values (the_group.id);
  perform {schema}.cancel_members(the_group);
end
$$;

-- Public API: cancels the jobs of a group, which then refuses new ones. The caller's transaction
-- cancels up to 1,000, and engines the rest. A closed group still finishes with its event. Returns
-- `cancelled`, `already_finished` or `not_found`.
create or replace function {schema}.cancel_group(name text, tenant text default '')
  returns text language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  the_group {schema}.job_group;
begin
  -- The lock waits for the transactions that are adding jobs, so that none of those jobs is missed.
  select *
    into the_group
    from {schema}.job_group g
    where g.tenant = cancel_group.tenant and g.name = cancel_group.name
    for update;

  if not found then
    return 'not_found';
  -- A finished group has unfinished jobs again if they were retried, so its jobs are counted.
  elsif the_group.finished_at is not null
      and {schema}.current_counts(the_group) @@ '$.total == $.completed + $.discarded + $.cancelled'
  then
    return 'already_finished';
  end if;

  perform {schema}.begin_cancelling(the_group.id);
  return 'cancelled';
end
$$;
