-- Cancels groups. The caller's transaction cancels the first members, and engines the others.

-- Cancels some members from `cancel_from` on, and moves that. The caller has locked the group.
--
-- A cancelled member cancels its children in turn, so the limit is for the whole transaction. A
-- unique job that existed before it joined is left alone, because others have asked for it too.
create or replace function {schema}.cancel_members(g {schema}.job_group) returns void
  language plpgsql as $$
declare
  members_max constant integer := 1000;
  words text := case when starts_with(g.type, 'postrider.')
    then 'cancelled with its parent or group' else 'cancelled with its group' end;
  cancelled integer;
  member bigint;
  first_left bigint;
begin
  for member in
    select m.job_id from {schema}.group_member m
    where m.group_id = g.id and m.job_id >= g.cancel_from and not m.was_found
      and (select j.cancel_requested_at is null from {schema}.job j where j.id = m.job_id)
    order by m.job_id
  loop
    cancelled := coalesce(nullif(current_setting('postrider.cancelled', true), ''), '0');
    if cancelled >= members_max or pg_trigger_depth() > 8 then
      first_left := least(first_left, member);
      exit;
    end if;

    perform from {schema}.job j where j.id = member for update skip locked;
    if found then
      perform set_config('postrider.cancelled', (cancelled + 1)::text, true);
      perform {schema}.cancel_enqueued(member, 'cancelled', words);
    else
      first_left := least(first_left, member);
    end if;
  end loop;

  update {schema}.job_group u set cancel_from = first_left
    where u.id = g.id and u.cancel_from is distinct from first_left;
end
$$;

-- Marks a group as cancelled, and cancels its first members.
create or replace function {schema}.begin_cancelling(group_id bigint) returns void
  language plpgsql as $$
declare
  g {schema}.job_group;
begin
  update {schema}.job_group u
    set cancelled_at = coalesce(u.cancelled_at, clock_timestamp()), cancel_from = 0
    where u.id = group_id returning u.* into g;
  insert into {schema}.group_call (group_id) values (g.id);
  perform {schema}.cancel_members(g);
end
$$;

-- Public API: cancels the jobs of a group, which then refuses new ones. The caller's transaction
-- cancels up to 1,000, and engines the rest. A closed group still finishes with its event. Returns
-- `cancelled`, `already_finished` or `not_found`.
create or replace function {schema}.cancel_group(name text, tenant text default '')
  returns text language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  g {schema}.job_group;
begin
  -- Waits for the transactions that are adding jobs, so that none of those is missed.
  select * into g from {schema}.job_group o
    where o.tenant = cancel_group.tenant and o.name = cancel_group.name for update;
  if not found then
    return 'not_found';
  -- A finished group has jobs again if they were retried.
  elsif g.finished_at is not null
      and {schema}.current_counts(g) @@ '$.total == $.completed + $.discarded + $.cancelled' then
    return 'already_finished';
  end if;

  perform {schema}.begin_cancelling(g.id);
  return 'cancelled';
end
$$;
