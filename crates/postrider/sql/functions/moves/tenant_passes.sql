-- Runs the steps of a tenant's move to another database in short transactions, and has the two
-- steps that come before the copy: `tenant_freeze` and `tenant_switch`. `tenant_hold.sql` lists all
-- steps, and explains `plan` and how work is held.
--
-- A step is a list of *passes*. A pass is a function `tenant_pass_NAME` that gets the move's row
-- `m`, and reads the next rows after the key `m.after_key`. It returns:
--
--   last       the last key that it has read, or null at its end. A pass that needs no key
--              returns '' to be called again.
--   waits_for  null, or what it waits for, in which case the same rows are read again
--
-- The move's row stores the pass and the key, so a later command can continue an interrupted one.

-- Continues the step that consists of `passes`. Returns null at the step's end, and otherwise what
-- the step waits for.
--
-- If `plan` has the member `in_steps`, this makes only one call of a pass, and returns 'more rows'
-- unless that ended the step. Without `in_steps`, as when an operator calls `tenant_cancel` by
-- hand, it does the whole step in one transaction.
create or replace function {schema}.tenant_advance(plan jsonb, passes text[]) returns jsonb
  language plpgsql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
  set timezone = 'UTC' as $$
declare
  m {schema}.tenant_move;
  progress record;
  next_pass text;
begin
  loop
    select * into m from {schema}.tenant_move u
      where u.id = (plan ->> 'id')::uuid and u.finished_at is null for no key update;
    if not found then
      return null;
    elsif (m.pass = any(passes)) is not true then
      -- No pass is stored, or one of an earlier step.
      m.pass := passes[1];
      m.after_key := null;
    end if;

    execute format('select * from %s.%I($1)', {schema_literal}, 'tenant_pass_' || m.pass)
      into progress using m;
    if progress.waits_for is not null then
      return to_jsonb(progress.waits_for);
    end if;

    next_pass := case when progress.last is null then passes[array_position(passes, m.pass) + 1]
      else m.pass end;
    update {schema}.tenant_move u set pass = coalesce(next_pass, m.pass), after_key = progress.last
      where u.id = m.id;

    if next_pass is null then
      return null;
    elsif plan ? 'in_steps' then
      return '"more rows"';
    end if;
  end loop;
end
$$;

-- Reads the next rows of the table `source`, which are the *window*. Returns the `ids` of those
-- that belong to the moving tenant, in order. `last` is the last id read, or null at the table's
-- end.
create or replace function {schema}.tenant_window(
  m {schema}.tenant_move, source text, out last text, out ids bigint[])
  language plpgsql as $$
begin
  -- Reads $2 rows of the table %2$I whose id, the column %3$I, is above $1. At first $1 is the
  -- smallest bigint, because the ids of lanes can be negative. With fewer than $2 rows the table
  -- has ended, and `having` makes `last` null.
  --
  -- $3 and $4 are the moving tenant and its shard. `tenant_moves` may be costly, so `offset 0` has
  -- it called only once for each tenant.
  execute format(
      'with scanned as materialized (
        select t.%3$I as id, t.tenant from %1$s.%2$I t where t.%3$I > $1 order by 1 limit $2
      ), moving as materialized (
        select d.tenant from (select distinct tenant from scanned offset 0) d
        where %1$s.tenant_moves(d.tenant, $3, $4))
      select (select max(id) from scanned having count(*) = $2),
        array(select id from scanned where tenant = any(array(table moving)) order by id)',
      {schema_literal}, source, case source when 'event' then 'seq' else 'id' end)
    into last, ids
    using coalesce(m.after_key, '-9223372036854775808')::bigint, {schema}.tenant_rows_max(),
      m.tenant, m.shard;
end
$$;

-- Holds the events that await fan-out, from the newest to the oldest. In the other order, a relay
-- could fan out a newer event while an older one of its key is held already.
create or replace function {schema}.tenant_pass_hold_events(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  -- This call takes the seqs from `lowest` up to, but not including, `below`. In the first call,
  -- `below` is the largest bigint. `lowest` is `tenant_rows_max()` events further down, counted
  -- over both tables. If fewer are left it is null: the call takes them all, and ends the pass.
  below bigint := coalesce(m.after_key::bigint, 9223372036854775807);
  lowest bigint := (
    select waiting.seq
    from (
      (select o.seq from {schema}.owed o where o.seq < below
        order by 1 desc limit {schema}.tenant_rows_max())
      union all
      (select f.seq from {schema}.fanout_failure f where f.seq < below
        order by 1 desc limit {schema}.tenant_rows_max())
    ) waiting
    order by 1 desc offset {schema}.tenant_rows_max() - 1 limit 1);
begin
  perform {schema}.tenant_hold_event(locked.seq, locked.occurred_at, locked.tenant, locked.key)
  from (
    select o.seq, o.occurred_at, e.tenant, e.key
    from {schema}.owed o, {schema}.event_at(o.seq, o.occurred_at) e
    where o.seq >= coalesce(lowest, 0) and o.seq < below
      and {schema}.tenant_moves(e.tenant, m.tenant, m.shard)
    order by o.seq for update of o
  ) locked;

  -- Holds the failing and poisoned events, also those that a relay has set aside meanwhile. An
  -- event with the empty type is held already; see `tenant_hold_event`.
  update {schema}.fanout_failure f
    set retry_at = 'infinity', is_behind = false, poisoned_at = null, attempts = 0, type = ''
    where f.seq >= coalesce(lowest, 0) and f.seq < below and f.type is distinct from ''
      and {schema}.tenant_moves(f.tenant, m.tenant, m.shard);

  last := lowest;
end
$$;

-- Takes the tenant's unfinished jobs out of their batches, so that each can be held.
create or replace function {schema}.tenant_pass_split_batches(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_batch_window(m, 'job');
  perform {schema}.split_off(ids, tokens => null, together => false, waits => true);
end
$$;

-- Returns those of the jobs `ids` that must be held and are not. The planner inlines this function.
create or replace function {schema}.tenant_unheld_jobs(ids bigint[]) returns setof {schema}.job
  language sql stable as $$
  select * from {schema}.job j
  where j.id = any(ids)
    and j.due_at < (select {schema}.tenant_horizon())
    and {can_move(row => j)}
    -- `is true` keeps the list of subscriptions from becoming a join.
    and (j.subscription_id in (
      select s.id from {schema}.subscription s
      where {schema}.tenant_subscription_moves(s.id))) is true
$$;

-- Holds the pending ones among these jobs of the tenant.
create or replace function {schema}.tenant_hold_jobs(ids bigint[]) returns void language sql as $$
  update {schema}.job j set due_at = j.due_at + {schema}.tenant_delay()
  where j.id = any(array(select u.id from {schema}.tenant_unheld_jobs(ids) u))
    and j.state = 'pending' and j.due_at < (select {schema}.tenant_horizon())
$$;

-- Holds the tenant's pending jobs.
create or replace function {schema}.tenant_pass_hold_jobs(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job');
  perform {schema}.tenant_hold_jobs(ids);
end
$$;

-- Waits until none of the tenant's jobs runs, and holds those that have become pending again.
create or replace function {schema}.tenant_pass_await_jobs(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job');
  perform {schema}.tenant_hold_jobs(ids);
  -- The pending jobs were just held, so one that is still not held is running.
  select format('job %s, which is running', j.id) into waits_for
    from {schema}.tenant_unheld_jobs(ids) j
    order by j.id limit 1;
end
$$;

-- Takes held jobs out of shared lanes, where they would block other tenants, and wakes those lanes.
create or replace function {schema}.tenant_pass_clear_lanes(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_window(m, 'job');

  with blocking as materialized (
    select j.id, j.subscription_id, j.lane_id
    from {schema}.job j
    where j.id = any(ids) and j.due_at > {schema}.tenant_horizon() and j.lane_id is not null
      and {schema}.shares_lanes(j.subscription_id)
  ),

  freed as (
    update {schema}.job j set lane_id = null, place = null
    where j.id = any(array(select b.id from blocking b))
  )

  {wake_lanes(jobs => blocking, due_at => now())};
end
$$;

-- Waits for any `tenant_obstacle` that has appeared since the move began.
create or replace function {schema}.tenant_pass_await_obstacles(
  m {schema}.tenant_move, out last text, out waits_for text)
  language sql as $$
  select null::text, {schema}.tenant_obstacle(m.tenant, m.shard)
$$;

-- In the source: holds the work that existed before the triggers did, and waits for running jobs.
create or replace function {schema}.tenant_freeze(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform set_config('postrider.moving', 'on', true);

  -- The passes come in the order in which work advances: events, pending jobs, running jobs. Work
  -- that advances meanwhile is thus caught by a later pass.
  return {schema}.tenant_advance(plan,
    '{hold_events,split_batches,hold_jobs,await_jobs,clear_lanes,await_obstacles}');
end
$$;

-- Notes the switch, and changes the triggers so that they refuse the tenant's new work.
create or replace function {schema}.tenant_pass_refuse_work(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
begin
  update {schema}.tenant_move u set switched_at = now() where u.id = m.id and u.switched_at is null;
  perform {schema}.tenant_put_triggers() where found;
end
$$;

-- Takes the tenant's completed jobs out of their batches, so that each can be copied.
create or replace function {schema}.tenant_pass_split_history(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  ids bigint[];
begin
  select * into last, ids from {schema}.tenant_batch_window(m, 'job_history');
  perform {schema}.split_off_completed(ids) where ids <> '{}';
end
$$;

-- In the source: refuses new work, so that what is held is complete, and gives each job a row to
-- copy.
create or replace function {schema}.tenant_switch(plan jsonb) returns jsonb language sql as $$
  select {schema}.tenant_advance(plan, '{refuse_work,split_history}')
$$;
