-- Holds a tenant's new work in both databases of its move; `admin/tenant_move.rs` has the steps.
--
-- A held event waits in `fanout_failure` for ever, and a held job is due a thousand years later. So
-- no engine needs to know of moves. Triggers hold new work, and run only during a move. They get
-- the tenant as an argument, because a writer with an old snapshot would not see the move's row.

-- Returns whether a subscription's jobs move with their tenant. Alerts belong to their database.
create or replace function {schema}.tenant_subscription_moves(id integer) returns boolean
  language plpgsql stable as $$
begin
  return exists (select from {schema}.subscription s
    where s.id = tenant_subscription_moves.id and s.name <> 'webhook.alert'
      and s.deleted_at is null);
end
$$;

-- Returns whether an unfinished job moves.
create or replace function {schema}.tenant_job_moves(j {schema}.job, moving text, shard bigint)
  returns boolean language sql stable as $$
  select {can_move(row => j)}
    and {schema}.tenant_moves(j.tenant, moving, shard)
    and {schema}.tenant_subscription_moves(j.subscription_id)
$$;

drop function if exists {schema}.is_moved_job({schema}.job_state, text);

create or replace function {schema}.tenant_held_jobs() returns setof {schema}.job
  language sql stable as $$
  select j.* from {schema}.subscription s, generate_series(1, 4) p, lateral (
    select * from {schema}.job j
    where j.subscription_id = s.id and j.priority = p
      and j.due_at > {schema}.tenant_horizon() offset 0) j
$$;

create or replace function {schema}.tenant_held_events() returns setof {schema}.fanout_failure
  language sql stable as $$
  select * from {schema}.fanout_failure f
  where f.retry_at = 'infinity' and f.poisoned_at is null and not f.is_behind
$$;

-- Holds an event. Its empty type keeps relays from setting the released events of its key aside
-- behind it.
create or replace function {schema}.tenant_hold_event(
  seq bigint, occurred_at timestamptz, tenant text, key text)
  returns void language sql as $$
  delete from {schema}.owed o where o.seq = tenant_hold_event.seq;
  insert into {schema}.fanout_failure (seq, occurred_at, tenant, key, type, retry_at, last_error)
  values (tenant_hold_event.seq, tenant_hold_event.occurred_at, tenant_hold_event.tenant,
    tenant_hold_event.key, '', 'infinity', 'waits for the move of its tenant')
$$;

-- The trigger function that holds a moving tenant's new work. Its arguments are the tenant; the
-- shard or ''; the target if the tenant has switched to it, or ''; and whether the work is being
-- released. Released jobs run, retry and fan out, while new work waits its turn.
create or replace function {schema}.tenant_hold() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  shard bigint := nullif(tg_argv[1], '');
  recorded record;
begin
  if tg_table_name = 'schedule' then
    if not {schema}.tenant_moves(coalesce(new.tenant, old.tenant), tg_argv[0], shard) then
      return null;
    end if;
  elsif tg_name = 'tenant_seal' then
    -- After the switch a moving job must not change, because it may have been copied already.
    if tg_argv[2] = '' or not {schema}.tenant_job_moves(old, tg_argv[0], shard) then
      return null;
    end if;
  elsif tg_table_name = 'job' then
    if not {schema}.tenant_job_moves(new, tg_argv[0], shard) then
      return new;
    elsif tg_argv[3]::boolean
        and coalesce(old.due_at < {schema}.tenant_horizon(), new.origin <> 'enqueue') then
      return new;
    elsif new.due_at < {schema}.tenant_horizon() then
      new.due_at := new.due_at + {schema}.tenant_delay();
    end if;
  else
    select e.tenant, e.key into recorded from {schema}.event_at(new.seq, new.occurred_at) e;
    if {schema}.tenant_moves(recorded.tenant, tg_argv[0], shard) is not true then
      return new;
    end if;
    perform {schema}.tenant_hold_event(new.seq, new.occurred_at, recorded.tenant, recorded.key);
  end if;

  if tg_argv[2] <> '' and (tg_op = 'INSERT' or tg_name = 'tenant_seal') then
    raise serialization_failure
      using message = 'the tenant has moved to the database ' || tg_argv[2],
      hint = 'Repeat the transaction there.';
  end if;

  return new;
end
$$;

-- Makes the triggers match the unfinished move, or drops them. This waits for all earlier writers,
-- but lets no new one wait behind it for long.
create or replace function {schema}.tenant_put_triggers() returns void
  language plpgsql set lock_timeout = '100ms' as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  action text := format('current_setting(''postrider.moving'', true) is distinct from ''on'')
      execute function %s.tenant_hold(%L, %L, %L, %L)',
    {schema_literal}, m.tenant, concat(m.shard), case when m.switched_at is null then ''
      else m.target end,
    m.is_releasing);
begin
  -- This lock blocks no writer, and is awaited long enough for autovacuum to give way.
  perform set_config('lock_timeout', '3s', true);
  lock table {schema}.owed, {schema}.job, {schema}.schedule in share update exclusive mode;
  perform set_config('lock_timeout', '100ms', true);

  for try in 1..10 loop
    begin
      if m.id is null and try > 3 then
        -- Disables the triggers instead, because a reader, such as a backup, prevents dropping
        -- them.
        alter table {schema}.owed disable trigger tenant_hold;
        alter table {schema}.job disable trigger tenant_hold, disable trigger tenant_seal;
        alter table {schema}.schedule disable trigger user;
      elsif m.id is null then
        lock table {schema}.owed, {schema}.job, {schema}.schedule;
        drop trigger if exists tenant_hold on {schema}.owed;
        drop trigger if exists tenant_hold on {schema}.job;
        drop trigger if exists tenant_seal on {schema}.job;
        drop trigger if exists tenant_seal on {schema}.schedule;
      else
        execute format(
          'create or replace trigger tenant_hold after insert on %1$s.owed for each row when (%2$s;
          create or replace trigger tenant_hold before insert or update of due_at, state on %1$s.job
          for each row when (new.state = ''pending'' and %2$s;
          create or replace trigger tenant_seal after delete or update of arguments on %1$s.job
          for each row when (old.state = ''pending'' and %2$s;
          create or replace trigger tenant_seal after insert or delete or update of cron
          on %1$s.schedule for each row when (%2$s', {schema_literal}, action);
      end if;

      return;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.2);
    end;
  end loop;

  raise lock_not_available using message = 'open transactions that use events or jobs';
end
$$;

-- Starts a move, or takes it up again after an interrupted cancellation.
create or replace function {schema}.tenant_begin(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform {schema}.check_text('tenant', plan ->> 'tenant', 255, null);
  insert into {schema}.tenant_move as m (id, tenant, tenant_hash, shard, source, target, is_target)
    select p.id, p.tenant, sha256(convert_to(p.tenant, 'UTF8')), p.shard, p.source, p.target,
      p.is_target
    from jsonb_populate_record(null::{schema}.tenant_move, plan) p
    on conflict (id) do update set is_releasing = false, pass = null, after_key = null
      where m.is_releasing and m.finished_at is null;
  perform {schema}.tenant_put_triggers() where found;
  return null;
end
$$;

-- Obsolete signatures. Dropped here rather than in a migration, so that their callers are replaced
-- in the same transaction.
drop function if exists {schema}.tenant_hold_event({schema}.event), {schema}.tenant_thaw(boolean),
  {schema}.tenant_note_fanout(bigint, timestamptz, integer, bigint);
