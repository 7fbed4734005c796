-- A move takes a tenant from its *source* database to a *target*. From the *switch* on, the source
-- refuses the tenant's new work, and the tenant's rows are copied. This file holds the tenant's new
-- work, so that none overtakes older work: in the source until the switch, and in the target until
-- the move ends.
--
-- A held event has no owed row, but a row in `fanout_failure` that is never due for a retry. A
-- held job is due `tenant_delay()` later, which is a thousand years, so any job that is due after
-- `tenant_horizon()` is held. No engine therefore needs to know of moves.
--
-- Triggers hold new work, and exist only during a move. They get the tenant as an argument, because
-- a writer with an old snapshot would not see the move's row. The move's own statements bypass the
-- triggers by setting `postrider.moving`.
--
-- `src/admin/tenant_move.rs` runs the steps of a move. Each is a function `tenant_STEP`, which
-- takes and returns JSON. A parameter named `plan` is the move's row as JSON, and `m` is that row
-- itself. A *plan file* is something else: a file of declarations that every database gets.
--
--   Step                 Database  File
--   standing, survey     both      tenant_survey.sql
--   begin                both      this one
--   freeze, switch       source    tenant_passes.sql
--   export_next          source    tenant_export.sql
--   import, copied_jobs  target    tenant_import.sql
--   end_jobs, leave      source    tenant_leave.sql
--   release              target    tenant_release.sql
--   cancel               both      tenant_release.sql

-- Returns whether a subscription's jobs move with their tenant. Alerts belong to their database.
create or replace function {schema}.tenant_subscription_moves(id integer) returns boolean
  language plpgsql stable as $$
begin
  return exists (select from {schema}.subscription s
    where s.id = tenant_subscription_moves.id and s.name <> 'webhook.alert'
      and s.deleted_at is null);
end
$$;

-- Returns whether an unfinished job moves with the tenant `moving`, or with its Citus `shard`.
create or replace function {schema}.tenant_job_moves(j {schema}.job, moving text, shard bigint)
  returns boolean language sql stable as $$
  select {can_move(row => j)}
    and {schema}.tenant_moves(j.tenant, moving, shard)
    and {schema}.tenant_subscription_moves(j.subscription_id)
$$;

-- Returns all held jobs. The index of claims starts with the subscription and the priority, so it
-- is probed once for each subscription and each of the four priorities. `offset 0` keeps the
-- planner from turning these probes into another join.
create or replace function {schema}.tenant_held_jobs() returns setof {schema}.job
  language sql stable as $$
  select j.*
  from {schema}.subscription s,
    generate_series(1, 4) p,
    lateral (
      select * from {schema}.job j
      where j.subscription_id = s.id and j.priority = p and j.due_at > {schema}.tenant_horizon()
      offset 0) j
$$;

-- Returns all held events. A poisoned event, or one that waits behind a failed one, is not held.
create or replace function {schema}.tenant_held_events() returns setof {schema}.fanout_failure
  language sql stable as $$
  select * from {schema}.fanout_failure f
  where f.retry_at = 'infinity' and f.poisoned_at is null and not f.is_behind
$$;

-- Holds an event, by replacing its owed row with one in `fanout_failure`.
--
-- That row gets the empty type. A relay makes an event wait behind an earlier failure of its key,
-- but only if the failure has an ordered type, which the empty one is not. So the events that are
-- released first do not wait behind those that are still held.
create or replace function {schema}.tenant_hold_event(
  seq bigint, occurred_at timestamptz, tenant text, key text)
  returns void language sql as $$
  delete from {schema}.owed o where o.seq = tenant_hold_event.seq;
  insert into {schema}.fanout_failure (seq, occurred_at, tenant, key, type, retry_at, last_error)
  values (tenant_hold_event.seq, tenant_hold_event.occurred_at, tenant_hold_event.tenant,
    tenant_hold_event.key, '', 'infinity', 'waits for the move of its tenant')
$$;

-- The function of the triggers in `tenant_put_triggers`. It holds a moving tenant's new work, and
-- after the switch refuses it. Its arguments are:
--
--   tg_argv[0]  the tenant
--   tg_argv[1]  its Citus shard, or ''
--   tg_argv[2]  the target's name if the tenant has switched to it, or ''
--   tg_argv[3]  whether the held work is being released
create or replace function {schema}.tenant_hold() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  shard bigint := nullif(tg_argv[1], '');
  recorded record;
begin
  -- Each branch returns if the row is none of the move's concern, and otherwise goes on to the
  -- refusal at the end. In between, the branches for `job` and `owed` hold the new work.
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
    -- During the release, released jobs may retry and released events may fan out. So these pass:
    --
    -- - An update of a job that was not held.
    -- - An insert, whose `old` is null, unless it is an enqueue. A newly enqueued job is still
    --   held, to wait its turn behind the older ones.
    elsif tg_argv[3]::boolean
        and coalesce(old.due_at < {schema}.tenant_horizon(), new.origin <> 'enqueue') then
      return new;
    elsif new.due_at < {schema}.tenant_horizon() then
      new.due_at := new.due_at + {schema}.tenant_delay();
    end if;

  else
    -- The row is one of `owed`.
    select e.tenant, e.key into recorded from {schema}.event_at(new.seq, new.occurred_at) e;
    if {schema}.tenant_moves(recorded.tenant, tg_argv[0], shard) is not true then
      return new;
    end if;
    perform {schema}.tenant_hold_event(new.seq, new.occurred_at, recorded.tenant, recorded.key);
  end if;

  -- After the switch, the source accepts nothing new.
  if tg_argv[2] <> '' and (tg_op = 'INSERT' or tg_name = 'tenant_seal') then
    raise serialization_failure
      using message = 'the tenant has moved to the database ' || tg_argv[2],
      hint = 'Repeat the transaction there.';
  end if;

  return new;
end
$$;

-- Makes the triggers match the unfinished move, or drops them if there is none. The trigger
-- `tenant_hold` fires for new work, and `tenant_seal` for changes of what may have been copied.
--
-- Changing a trigger waits for the table's open writers, and new writers queue behind it. So it
-- waits at most 100 ms for a lock, and is tried ten times with pauses.
create or replace function {schema}.tenant_put_triggers() returns void
  language plpgsql set lock_timeout = '100ms' as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();

  -- The end of each trigger's definition, which is %2$s below: the last condition of its `when (`,
  -- the closing parenthesis, and its function.
  action text := format('current_setting(''postrider.moving'', true) is distinct from ''on'')
      execute function %s.tenant_hold(%L, %L, %L, %L)',
    {schema_literal},
    m.tenant,
    concat(m.shard),
    case when m.switched_at is null then '' else m.target end,
    m.is_releasing);
begin
  -- Autovacuum gives up its lock only for someone who has waited a while. So this lock is taken
  -- first, with a longer wait. Its mode blocks no writer.
  perform set_config('lock_timeout', '3s', true);
  lock table {schema}.owed, {schema}.job, {schema}.schedule in share update exclusive mode;
  perform set_config('lock_timeout', '100ms', true);

  for try in 1..10 loop
    begin
      if m.id is null and try > 3 then
        -- Dropping the triggers has failed three times, so they are disabled instead. A reader,
        -- such as a backup, blocks a drop, but does not block this.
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

-- Starts a move in this database, or takes it up again after an interrupted cancellation.
create or replace function {schema}.tenant_begin(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform {schema}.check_text('tenant', plan ->> 'tenant', 255, null);

  -- If the move's row exists, it is reset only if a cancellation had begun to release the work.
  -- Otherwise the call is a repetition, and changes nothing.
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
