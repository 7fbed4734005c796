-- Groups of jobs. A completion writes nothing for its group: engines watch one unfinished member of
-- each closed group, and count the members when none is left.
--
-- A transaction that adds jobs shares a lock on the group's key, and finishing needs it exclusively.

-- Returns a group that cannot finish during this transaction, unless it already has. Creates it if necessary.
create or replace function {schema}.hold_group(tenant text, name text) returns {schema}.job_group
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  held {schema}.job_group;
begin
  perform {schema}.check_text('group', $2, 1024, null), {schema}.check_text('tenant', $1, 255, null);
  loop
    select * into held from {schema}.job_group g where g.tenant = $1 and g.name = $2 for key share;
    if found then
      return held;
    end if;
    insert into {schema}.job_group (tenant, name) values ($1, $2) on conflict do nothing;
  end loop;
end
$$;

-- Adds the jobs of a batch to their groups. `ids` are theirs in order, and `found_ids` those that existed before.
create or replace function {schema}.join_groups(jobs jsonb, ids bigint[], found_ids bigint[]) returns void
  language plpgsql as $$
declare
  joining record;
  held {schema}.job_group;
begin
  for joining in
    select coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'group' as name, array_agg(ids[e.place]) as ids
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    where e.job ->> 'group' is not null group by 1, 2 order by 1, 2
  loop
    held := {schema}.hold_group(joining.tenant, joining.name);
    if held.finished_at is not null then
      perform {schema}.refuse('PR002', 'group', format('group: %s has finished', to_json(held.name)),
        'Use a new name for a new group.');
    end if;
    insert into {schema}.group_member (group_id, job_id, was_found)
      select held.id, i.id, i.id = any(found_ids) from unnest(joining.ids) i(id) on conflict do nothing;
  end loop;
end
$$;

-- Public API: closes a group. Once its jobs have ended, it finishes with an event of this type.
create or replace function {schema}.close_group(name text, type text, tenant text default '') returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  held {schema}.job_group := {schema}.hold_group($3, $1);
begin
  perform {schema}.check_undeclared($2, null) where starts_with($2, 'postrider.');
  perform {schema}.check_unfit($2, '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}', null);
  update {schema}.job_group g set closed_at = clock_timestamp(), type = $2 where g.id = held.id and g.closed_at is null;
  select * into held from {schema}.job_group g where g.id = held.id;
  if held.type <> $2 then
    perform {schema}.refuse('PR002', 'type', format('type: the group was closed with the type %s', held.type));
  end if;
end
$$;

-- Counts the members of a group by their state.
create or replace function {schema}.count_group(group_id bigint) returns jsonb
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return (
    select jsonb_build_object('total', count(*), 'completed', count(*) filter (where m.state is null),
      'discarded', count(*) filter (where m.state = 'discarded'), 'cancelled', count(*) filter (where m.state = 'cancelled'))
    from (
      select coalesce((select j.state from {schema}.job j where j.id = m.job_id), m.ended_as,
        -- Such a job may have ended before it was seen to be a member.
        case when m.was_found then (select h.state from {schema}.job_discarded h where h.id = m.job_id limit 1) end) as state
      from {schema}.group_member m where m.group_id = $1 offset 0) m);
end
$$;

-- Public API: returns a group's state (`open`, `closed` or `finished`) and counts its jobs. Returns no
-- row if there is no such group.
create or replace function {schema}.group_status(name text, tenant text default '')
  returns table (state text, total bigint, unfinished bigint, completed bigint, discarded bigint, cancelled bigint)
  language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select case when g.finished_at is not null then 'finished' when g.closed_at is not null then 'closed' else 'open' end,
    c.total, c.total - c.completed - c.discarded - c.cancelled, c.completed, c.discarded, c.cancelled
  from {schema}.job_group g, jsonb_to_record(coalesce(g.counts, {schema}.count_group(g.id)))
    c(total bigint, completed bigint, discarded bigint, cancelled bigint)
  where g.name = $1 and g.tenant = $2
$$;

-- Finishes a closed group, or finds another member to watch. Skips a group to which jobs are being added.
create or replace function {schema}.try_finish_group(g {schema}.job_group) returns void language plpgsql as $$
declare
  -- The newest members tend to end last. Going down from the previous one reads the others only once.
  awaited bigint := coalesce((
    select m.job_id from (
      (select n.job_id from {schema}.group_member n where n.group_id = g.id order by n.job_id desc limit 100)
      union all
      (select o.job_id from {schema}.group_member o
        where o.group_id = g.id and o.job_id < coalesce(g.awaited_job_id, 9223372036854775807) order by o.job_id desc)) m
    where (select true from {schema}.job j where j.id = m.job_id) limit 1), 0);
  totals jsonb;
begin
  update {schema}.job_group u set awaited_job_id = awaited where u.id = (select l.id from {schema}.job_group l
    where l.id = g.id and l.awaited_job_id is distinct from awaited for no key update skip locked);
  perform from {schema}.job_group l where l.id = g.id and l.finished_at is null and awaited = 0 for update skip locked;
  -- During its tenant's move, a group may have members in another database.
  if not found or exists (select from {schema}.tenant_move m
      where m.finished_at is null and {schema}.tenant_moves(g.tenant, m.tenant, m.shard)) then
    return;
  end if;
  totals := {schema}.count_group(g.id);
  if totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    update {schema}.job_group u set finished_at = clock_timestamp(), counts = totals where u.id = g.id;
    perform {schema}.record_unchecked(g.type, g.name, g.name, g.tenant, totals, null, null, null);
  else
    -- A member was added or retried among those already read.
    update {schema}.job_group u set awaited_job_id = null where u.id = g.id;
  end if;
end
$$;

-- Checks some closed groups above the id `after`. Returns where to continue, which is 0 after the last.
create or replace function {schema}.finish_groups(after bigint) returns bigint
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  next record;
  seen integer := 0;
  until timestamptz := clock_timestamp() + interval '100 milliseconds';
begin
  for next in
    select g, (select true from {schema}.job j where j.id = g.awaited_job_id) is null as may_finish
    from {schema}.job_group g where g.finished_at is null and g.closed_at is not null and g.id > after
    order by g.id limit 1000
  loop
    seen := seen + 1;
    if next.may_finish then
      -- Counting is slow, so one engine does it.
      if not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.groups', 11)) then
        return after;
      end if;
      perform {schema}.try_finish_group(next.g);
    end if;
    if seen = 1000 or clock_timestamp() > until then
      return (next.g).id;
    end if;
  end loop;
  return 0;
end
$$;
