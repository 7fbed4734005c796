-- Holds a tenant's work in both databases of its move, and releases it; `admin/tenant_move.rs` has the steps.
--
-- A held event waits in `fanout_failure` for ever, and a held job is due a thousand years later. So no
-- engine needs to know of moves. Triggers hold new work, and run only during a move. They get the tenant
-- as an argument, because a writer with an old snapshot would not see the move's row.

create or replace function {schema}.tenant_delay() returns interval language sql immutable as $$
  select interval '8760000 hours'
$$;

create or replace function {schema}.tenant_horizon() returns timestamptz language sql stable as $$
  select now() + {schema}.tenant_delay() / 2
$$;

create or replace function {schema}.tenant_moving() returns {schema}.tenant_move language sql stable as $$
  select * from {schema}.tenant_move m where m.finished_at is null
$$;

-- Returns whether a tenant is the one that moves, or shares its shard.
create or replace function {schema}.tenant_moves(tenant text, moving text, shard bigint) returns boolean
  language plpgsql stable as $$
begin
  if shard is null or tenant = moving then
    return tenant = moving;
  end if;
  begin
    return {schema}.citus_shard(tenant) is not distinct from shard;
  exception when data_exception then
    return false;
  end;
end
$$;

-- Returns whether a job moves. Ticks and alerts belong to their database.
create or replace function {schema}.tenant_job_moves(j {schema}.job, moving text, shard bigint) returns boolean
  language sql stable as $$
  select j.tick_at is null and j.batch_size is null and {schema}.tenant_moves(j.tenant, moving, shard)
    and exists (select from {schema}.subscription s
      where s.id = j.subscription_id and s.name <> 'webhook.alert' and s.deleted_at is null)
$$;

create or replace function {schema}.tenant_held_jobs() returns setof {schema}.job language sql stable as $$
  select j.* from {schema}.subscription s, generate_series(1, 4) p, lateral (
    select * from {schema}.job j
    where j.subscription_id = s.id and j.priority = p and j.due_at > {schema}.tenant_horizon() offset 0) j
$$;

create or replace function {schema}.tenant_held_events() returns setof {schema}.fanout_failure language sql stable as $$
  select * from {schema}.fanout_failure f where f.retry_at = 'infinity' and f.poisoned_at is null and not f.is_behind
$$;

create or replace function {schema}.tenant_hold_event(e {schema}.event) returns void language sql as $$
  delete from {schema}.owed o where o.seq = e.seq;
  insert into {schema}.fanout_failure (seq, occurred_at, tenant, key, type, retry_at, last_error)
  values (e.seq, e.occurred_at, e.tenant, e.key, e.type, 'infinity', 'waits for the move of its tenant')
$$;

-- The arguments are the tenant, the shard or '', and the target if the tenant has switched to it, or ''.
create or replace function {schema}.tenant_hold() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  shard bigint := nullif(tg_argv[1], '');
  e {schema}.event;
begin
  if tg_name = 'tenant_seal' then
    -- The job may have been copied, and the change would not follow it.
    if tg_argv[2] = '' or not {schema}.tenant_job_moves(old, tg_argv[0], shard) then
      return null;
    end if;
  elsif tg_table_name = 'job' then
    if not {schema}.tenant_job_moves(new, tg_argv[0], shard) then
      return new;
    elsif new.due_at < {schema}.tenant_horizon() then
      new.due_at := new.due_at + {schema}.tenant_delay();
    end if;
  else
    select * into e from {schema}.event_at(new.seq, new.occurred_at);
    if {schema}.tenant_moves(e.tenant, tg_argv[0], shard) is not true then
      return new;
    end if;
    perform {schema}.tenant_hold_event(e);
  end if;
  if tg_argv[2] <> '' and (tg_op = 'INSERT' or tg_name = 'tenant_seal') then
    raise serialization_failure using message = 'the tenant has moved to the database ' || tg_argv[2],
      hint = 'Repeat the transaction there.';
  end if;
  return new;
end
$$;

-- Makes the triggers match the unfinished move, or drops them. This waits for all earlier writers, but
-- lets no new one wait behind it for long.
create or replace function {schema}.tenant_put_triggers() returns void
  language plpgsql set lock_timeout = '100ms' as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  action text := format('current_setting(''postrider.moving'', true) is distinct from ''on'')
      execute function %s.tenant_hold(%L, %L, %L)',
    {schema_literal}, m.tenant, concat(m.shard), case when m.switched_at is null then '' else m.target end);
begin
  -- This blocks no writer, and waits long enough for autovacuum to give way.
  perform set_config('lock_timeout', '3s', true);
  lock table {schema}.owed, {schema}.job in share update exclusive mode;
  perform set_config('lock_timeout', '100ms', true);
  for try in 1..10 loop
    begin
      if m.id is null and try > 3 then
        -- A reader, such as a backup, prevents dropping them.
        alter table {schema}.owed disable trigger tenant_hold;
        alter table {schema}.job disable trigger tenant_hold, disable trigger tenant_seal;
      elsif m.id is null then
        lock table {schema}.owed, {schema}.job;
        drop trigger if exists tenant_hold on {schema}.owed;
        drop trigger if exists tenant_hold on {schema}.job;
        drop trigger if exists tenant_seal on {schema}.job;
      else
        execute format('create or replace trigger tenant_hold after insert on %1$s.owed for each row when (%2$s;
          create or replace trigger tenant_hold before insert or update of due_at, state on %1$s.job
          for each row when (new.state = ''pending'' and %2$s;
          create or replace trigger tenant_seal after delete or update of arguments on %1$s.job
          for each row when (old.state = ''pending'' and %2$s', {schema_literal}, action);
      end if;
      return;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.2);
    end;
  end loop;
  raise lock_not_available using message = 'open transactions that use events or jobs';
end
$$;

-- Returns this database's unfinished move, the tenant's last finished one, and whether it has a trace here.
create or replace function {schema}.tenant_standing(plan jsonb) returns jsonb language plpgsql as $$
declare
  wanted text := plan ->> 'tenant';
begin
  return jsonb_build_object(
    'unfinished', (select to_jsonb(m) from {schema}.tenant_move m where m.finished_at is null),
    'finished', (select to_jsonb(m) || jsonb_build_object('tenant', wanted) from {schema}.tenant_move m
      where m.tenant_hash = sha256(convert_to(wanted, 'UTF8')) and m.finished_at is not null
      order by m.started_at desc limit 1),
    'holds_work', exists (select from {schema}.tenant_held_events()) or exists (select from {schema}.tenant_held_jobs()),
    'has_trace', exists (select from {schema}.endpoint n
        where n.tenant = wanted and not exists (select from {schema}.applied a where a.endpoint_id = n.id))
      or exists (select from (select tenant from {schema}.job limit 100000) j where j.tenant = wanted)
      or exists (select from (select tenant from {schema}.event order by seq desc limit 100000) e where e.tenant = wanted));
end
$$;

-- In the source: returns the subscriptions and kinds that the target must have.
create or replace function {schema}.tenant_needs(plan jsonb) returns jsonb language sql as $$
  select coalesce(jsonb_agg(s.name order by s.name), '[]') from {schema}.subscription s
  where s.deleted_at is null and s.name <> 'webhook.alert'
    and (s.tenant is null or {schema}.tenant_moves(s.tenant, plan ->> 'tenant', (plan ->> 'shard')::bigint))
$$;

create or replace function {schema}.tenant_begin(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform {schema}.check_text('tenant', plan ->> 'tenant', 255, null);
  insert into {schema}.tenant_move (id, tenant, tenant_hash, shard, source, target, is_target)
    select p.id, p.tenant, sha256(convert_to(p.tenant, 'UTF8')), p.shard, p.source, p.target, p.is_target
    from jsonb_populate_record(null::{schema}.tenant_move, plan) p on conflict (id) do nothing;
  perform {schema}.tenant_put_triggers() where found;
  return null;
end
$$;

-- In the source: holds the work from before the triggers. Returns what to wait for, or null once all is held.
create or replace function {schema}.tenant_freeze(plan jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  m {schema}.tenant_move := {schema}.tenant_moving();
  busy text;
begin
  -- Each stage is held before the next, so that no work slips between them.
  perform {schema}.tenant_hold_event(x.e) from (
    select e::{schema}.event from {schema}.owed o, {schema}.event_at(o.seq, o.occurred_at) e
    where {schema}.tenant_moves(e.tenant, m.tenant, m.shard) order by o.seq for update of o) x;
  update {schema}.fanout_failure f set retry_at = 'infinity', is_behind = false, poisoned_at = null, attempts = 0
    where (f.is_behind or f.retry_at is distinct from 'infinity') and {schema}.tenant_moves(f.tenant, m.tenant, m.shard);
  perform {schema}.split_off(array(
    select b.id from {schema}.job j, {schema}.members(j.batch) b
    where j.batch_size is not null and {schema}.tenant_moves(b.tenant, m.tenant, m.shard)), null, false, true);
  -- The trigger adds the delay.
  update {schema}.job j set due_at = j.due_at
    where j.state = 'pending' and j.due_at < {schema}.tenant_horizon() and {schema}.tenant_job_moves(j, m.tenant, m.shard);
  busy := coalesce(
    (select format('job %s, which is running', j.id) from {schema}.job j
      where j.due_at < {schema}.tenant_horizon() and {schema}.tenant_job_moves(j, m.tenant, m.shard) limit 1),
    (select format('the release of the %s key %s', l.held, to_json(l.key)) from {schema}.lane l
      where l.held in ('parked', 'paused') and {schema}.tenant_moves(l.tenant, m.tenant, m.shard)
        and not exists (select from {schema}.job j where j.id = l.held_job_id) limit 1),
    (select format('replay %s, which is unfinished', r.id) from {schema}.replay r
      where r.phase in ('counting', 'sending') and {schema}.tenant_moves(coalesce(r.tenant, m.tenant), m.tenant, m.shard) limit 1),
    (select 'events that may end waits' from {schema}.wake_waits('0') w where w.next = 'now'));
  -- In a shared lane, a held job would block other tenants.
  with freed as (
    update {schema}.job j set lane_id = null, place = null from {schema}.tenant_held_jobs() h
    where busy is null and j.id = h.id and h.lane_id is not null and {schema}.shares_lanes(h.subscription_id)
    returning h.subscription_id, h.lane_id)
  insert into {schema}.lane_call select distinct f.subscription_id, f.lane_id, now() from freed f;
  return to_jsonb(busy);
end
$$;

-- In the source: refuses new work, so that what is held is complete.
create or replace function {schema}.tenant_switch(plan jsonb) returns jsonb language plpgsql as $$
begin
  update {schema}.tenant_move m set switched_at = now() where m.finished_at is null and m.switched_at is null;
  perform {schema}.tenant_put_triggers() where found;
  return null;
end
$$;

-- Frees what is held now. Copied work is older than the rest, so all of it is numbered anew, the copies first.
create or replace function {schema}.tenant_thaw(is_target boolean) returns void language plpgsql as $$
begin
  with held as materialized (
    select f.*, nextval('{schema_in_literal}.event_seq') as new_seq from (
      select f.seq, f.occurred_at from {schema}.tenant_held_events() f
      left join {schema}.tenant_move_row r on r.kind = 'event' and r.new_id = f.seq order by r.old_id, f.seq) f
  ), gone as (
    delete from {schema}.fanout_failure f using held h where f.seq = h.seq returning h.*
  ), renumbered as (
    update {schema}.event e set seq = g.new_seq from gone g where (e.seq, e.occurred_at) = (g.seq, g.occurred_at)
    returning e.id, e.seq, e.occurred_at
  ), keyed as (
    update {schema}.record_key k set seq = e.seq from renumbered e where (k.id, k.occurred_at) = (e.id, e.occurred_at)
  )
  insert into {schema}.owed select e.seq, e.occurred_at from renumbered e;
  with held as materialized (
    select h.id, coalesce(h.lane_id, {schema}.lane_of(h.subscription_id, h.lane_by, h.tenant,
        coalesce(h.key, (select e.key from {schema}.event_at(h.event_seq, h.event_occurred_at) e)))) as lane_id,
      case when h.lane_on_failure is not null then coalesce(case when not is_target then h.place end,
        h.event_seq, nextval('{schema_in_literal}.job_id_seq')) end as place
    from (
      select j.*, s.lane_by, s.lane_on_failure from {schema}.tenant_held_jobs() j
      join {schema}.subscription s on s.id = j.subscription_id
      left join {schema}.tenant_move_row r on r.kind = 'job' and r.new_id = j.id order by r.new_id, j.place, j.id) h
  ), freed as (
    update {schema}.job j set due_at = greatest(j.due_at - {schema}.tenant_delay(), now()), lane_id = h.lane_id, place = h.place
    from held h where j.id = h.id returning j.subscription_id, j.lane_id, j.due_at
  )
  insert into {schema}.lane_call select distinct * from freed f where f.lane_id is not null;
end
$$;

-- Ends the move in this database, and frees what is still held. Writers wait only for the second pass.
create or replace function {schema}.tenant_release(plan jsonb) returns jsonb
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  m {schema}.tenant_move;
begin
  update {schema}.tenant_move u set finished_at = now(), tenant = null
    where u.id = (plan ->> 'id')::uuid and u.finished_at is null returning * into m;
  if found then
    perform set_config('postrider.moving', 'on', true);
    analyze {schema}.tenant_move_row;
    -- These events were fanned out in the source, and their jobs were cancelled before they were copied.
    perform {schema}.tenant_note_fanout(f.seq, f.occurred_at, null, null)
      from {schema}.tenant_held_events() f join {schema}.tenant_move_row r on r.kind = 'fanned' and r.new_id = f.seq;
    perform {schema}.tenant_thaw(m.is_target);
    delete from {schema}.tenant_move_row;
    perform {schema}.tenant_put_triggers();
    perform {schema}.tenant_thaw(m.is_target), {schema}.wake_relay('owed');
  end if;
  return null;
end
$$;

create or replace function {schema}.tenant_cancel(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform {schema}.tenant_release(plan);
  delete from {schema}.tenant_move m where m.id = (plan ->> 'id')::uuid;
  return null;
end
$$;

-- On a Citus coordinator: returns the tenant's shard and its node. Null: this database routes nothing.
create or replace function {schema}.tenant_placement(plan jsonb) returns jsonb language plpgsql as $$
begin
  if {schema}.citus_router() is null then
    return null;
  end if;
  return (select jsonb_build_array(p.shardid, 'node-' || p.groupid) from pg_dist_placement p
    where p.shardid = (select {schema}.citus_shard(plan ->> 'tenant')));
end
$$;
