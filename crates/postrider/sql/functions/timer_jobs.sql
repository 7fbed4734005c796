-- Sets, moves and cancels the job of a row that a timer follows.
--
-- These functions know a row as JSON: `ids` is its primary key as texts, `time` the timer's column,
-- and `arguments`, `key` and `tenant` are those of its job. The job is unique by `ids`, and the
-- header `postrider-timer` has the time for which it was set.
--
-- The row's lock makes its writers take turns. A writer then changes the job, so a claim comes either
-- after its commit, or first. In the second case the job is left alone, and the writer sets a new
-- one. `tests/it/worlds/timer.world` tries each order.

-- Returns the job kind that has or had a name, or nulls.
create or replace function {schema}.timer_kind(name text, out kind {schema}.subscription)
  language plpgsql stable as $$
begin
  select * into kind from {schema}.subscription s
    where s.name = timer_kind.name and s.source = 'enqueue' and s.deleted_at is null;
  if not found then
    select * into kind from {schema}.subscription s
      where s.name = (select {schema}.current_name(timer_kind.name))
        and s.source = 'enqueue' and s.deleted_at is null;
  end if;
end
$$;

-- Returns what `unique_identity` does for other jobs. No `enqueue` can have the same. It lacks the
-- tenant, so that a row still finds its job after that has changed.
create or replace function {schema}.timer_identity(followed jsonb) returns jsonb
  language sql stable as $$
  select jsonb_build_array('', 'timer', followed -> 'ids')
$$;

-- Returns when a row's job is due, or null if it needs none. Times such as `infinity` and the year
-- 9999 stand for never. A time in the past is due now, so that the job does not count as delayed.
create or replace function {schema}.timer_due_at(followed jsonb, shift interval)
  returns timestamptz language sql stable as $$
  select case
    when (followed ->> 'time')::timestamptz < now() - interval '100 years' then now()
    when (followed ->> 'time')::timestamptz < now() + interval '100 years'
      then greatest((followed ->> 'time')::timestamptz + shift, now()) end
$$;

-- Returns the newest job of a row, and then the earlier ones that may be unfinished.
create or replace function {schema}.timer_job_ids(
  kind {schema}.subscription, followed jsonb, out ids bigint[]) language plpgsql as $$
declare
  identity jsonb := {schema}.timer_identity(followed);
  own_hash bytea := {schema}.unique_hash(to_jsonb(kind.id), identity);
begin
  select u.job_id || u.earlier_job_ids into ids from {schema}.unique_key u where u.hash = own_hash;
  if not found and exists (select from {schema}.tenant_move m where m.is_target) then
    perform {schema}.adopt_unique_key(own_hash,
      {schema}.unique_hash(to_jsonb(coalesce(kind.former_names[1], kind.name)), identity));
    select u.job_id || u.earlier_job_ids into ids from {schema}.unique_key u where u.hash = own_hash;
  end if;
end
$$;

-- Locks and returns those of some jobs that wait for their time or for a retry. A job that runs or
-- has steps is not among them, because it may be the one that changes its row.
create or replace function {schema}.lock_waiting_jobs(ids bigint[], out waiting bigint[])
  language plpgsql as $$
declare
  one bigint;
begin
  waiting := '{}';
  foreach one in array coalesce(ids, '{}') loop
    perform from {schema}.job j where j.id = one and j.state = 'pending' for no key update;
    continue when not found;

    -- A statement of its own sees the steps that the job has stored before it could be locked.
    perform from {schema}.job_step s where s.job_id = one and s.name <> '' limit 1;
    if not found then
      waiting := waiting || one;
    end if;
  end loop;
end
$$;

drop function if exists {schema}.cancel_waiting_jobs(bigint[], text);

-- Cancels the waiting ones of some jobs, and returns how many they were. `words` replace the error
-- of an earlier attempt.
create or replace function {schema}.cancel_waiting_jobs(
  ids bigint[], why {schema}.end_reason, words text) returns integer language plpgsql as $$
declare
  waiting bigint[] := {schema}.lock_waiting_jobs(ids);
  one bigint;
begin
  foreach one in array waiting loop
    update {schema}.job j set last_error = words where j.id = one and j.last_error is not null;
    perform {schema}.cancel_enqueued(one, why, words);
  end loop;
  return cardinality(waiting);
end
$$;

-- Cancels the job of a row, and returns whether one was waiting.
create or replace function {schema}.timer_cancel(
  kind {schema}.subscription, followed jsonb, reason text) returns boolean
  language plpgsql as $$
declare
  ids bigint[] := {schema}.timer_job_ids(kind, followed);
  own_hash bytea;
begin
  -- An older snapshot may not show the row's job. Trying to take its key then fails with 40001.
  if ids is null and current_setting('transaction_isolation') <> 'read committed' then
    own_hash := {schema}.unique_hash(to_jsonb(kind.id), {schema}.timer_identity(followed));
    insert into {schema}.unique_key (hash, job_id, enqueued_at, looked_at)
      values (own_hash, 0, now(), now()) on conflict do nothing;
    delete from {schema}.unique_key u where u.hash = own_hash and u.job_id = 0;
  end if;

  -- The job may still be on its way from another database. A claim without states asks
  -- `tenant_pass_drop_duplicates` to cancel it.
  if ({schema}.tenant_moving()).is_target and {schema}.tenant_is_moving(followed ->> 'tenant') then
    insert into {schema}.tenant_move_claim (job_id, portable_hash, states, replaces)
      values (nextval('{schema_in_literal}.job_id_seq'),
        {schema}.unique_hash(to_jsonb(coalesce(kind.former_names[1], kind.name)),
          {schema}.timer_identity(followed)),
        '{}', true);
  end if;

  return {schema}.cancel_waiting_jobs(ids, 'obsolete', reason) > 0;
end
$$;

-- Cancels up to `jobs_max` of the waiting jobs that a kind's timer has set for later than `after`.
-- Returns how many it has looked at.
create or replace function {schema}.timer_cancel_all(
  kind text, reason text, after timestamptz, jobs_max integer) returns integer
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  kind_id integer := ({schema}.timer_kind(kind)).id;
  ids bigint[] := array(
    select j.id from {schema}.job j
    where j.subscription_id = kind_id and j.headers ? 'postrider-timer' and j.due_at > after
      and {schema}.unique_state(j.id, j.state) = 'pending'
    limit jobs_max);
begin
  perform {schema}.cancel_waiting_jobs(ids, 'obsolete', reason);
  return cardinality(ids);
end
$$;

-- Inserts a job for a row. If it must be the `only_one`, returns false instead beside a waiting job.
create or replace function {schema}.timer_insert(
  kind {schema}.subscription, followed jsonb, due timestamptz, only_one boolean) returns boolean
  language plpgsql as $$
declare
  at timestamptz := clock_timestamp();
  new_id bigint;
begin
  -- The lock comes before the id, as in `enqueue`.
  lock table only {schema}.job in row exclusive mode;
  new_id := nextval('{schema_in_literal}.job_id_seq');
  if {schema}.claim_unique_job(kind.id, coalesce(kind.former_names[1], kind.name),
      {schema}.timer_identity(followed), new_id, '{pending}',
      case when not only_one then interval '0' end, at, true, followed ->> 'tenant') is not null then
    return false;
  end if;

  with {add_jobs(
    source => (select) one_row,
    id => new_id,
    subscription_id => kind.id,
    origin => 'enqueue',
    priority => kind.priority,
    tenant => followed ->> 'tenant',
    created_at => at,
    due_at => due,
    arguments => followed -> 'arguments',
    headers => jsonb_build_object('postrider-timer', followed -> 'time'),
    idempotency_key => gen_random_uuid(),
    key => followed ->> 'key',
    lane_id => {schema}.lane_of(
      kind.id, kind.lane_by, followed ->> 'tenant', followed ->> 'key', false),
    place => case when kind.lane_on_failure is not null then new_id end)}
  select a.id into new_id from added a;
  return true;
end
$$;

-- As in `enqueue`, notifies only if a relay is asleep. Jobs that are due later are found by polling.
create or replace function {schema}.timer_wake() returns void language plpgsql as $$
begin
  if current_setting('postrider.wake', true) is distinct from 'off'
      and not pg_try_advisory_xact_lock_shared({bell_key})
      and pg_notification_queue_usage() < 0.5 then
    perform pg_notify({channel}, 'enqueued');
  end if;
end
$$;

-- Moves a row's only job to another time, and returns whether it could. This is the usual change,
-- so it takes few statements.
--
-- A job that has used attempts is not moved, nor one with another key or tenant, which may decide
-- its lane. Another time gets a new idempotency key, because a snoozed job may have used the old.
create or replace function {schema}.timer_move(kind_name text, followed jsonb, due timestamptz)
  returns boolean language plpgsql as $$
declare
  -- The version of the job that was found without steps. Only that version is moved.
  seen record;
  moved record;
begin
  select j.id, j.xmin into seen
    from {schema}.job j
    where j.id = (
        select u.job_id from {schema}.unique_key u
        where u.earlier_job_ids is null and u.hash = (
          select {schema}.unique_hash(to_jsonb(s.id), {schema}.timer_identity(followed))
          from {schema}.subscription s where s.name = kind_name and s.deleted_at is null))
      and j.state = 'pending' and j.attempt = 0
      and ((j.key, j.tenant) = (followed ->> 'key', followed ->> 'tenant')) is true
      and (select true from {schema}.job_step x where x.job_id = j.id and x.name <> '' limit 1) is null;

  update {schema}.job j
    set due_at = due, arguments = followed -> 'arguments',
      headers = jsonb_build_object('postrider-timer', followed -> 'time'),
      idempotency_key = case when j.headers -> 'postrider-timer' = followed -> 'time'
        then j.idempotency_key else gen_random_uuid() end
    where j.id = seen.id and j.xmin = seen.xmin
    returning j.subscription_id, j.lane_id, j.due_at into moved;
  if not found then
    return false;
  elsif moved.lane_id is not null then
    {call_lanes(jobs => (select moved.subscription_id, moved.lane_id, moved.due_at))};
  end if;

  if due <= clock_timestamp() then
    perform {schema}.timer_wake();
  end if;
  return true;
end
$$;

-- Replaces a row's waiting jobs with one that is due at that time. A row without any gets one if it
-- `needs_job`. Unless its time `is_new`, the retries of its earlier times go on.
create or replace function {schema}.timer_replace(
  kind {schema}.subscription, followed jsonb, due timestamptz, needs_job boolean, is_new boolean)
  returns void language plpgsql as $$
declare
  ids bigint[];
  earlier_ids bigint[] := '{}';
begin
  -- The next round finds a running job that has failed meanwhile.
  loop
    ids := {schema}.timer_job_ids(kind, followed);
    if ids is not null and not is_new then
      earlier_ids := array(
        select j.id from {schema}.job j
        where j.id = any(ids) and j.headers -> 'postrider-timer' <> followed -> 'time');
      ids := array(select unnest(ids) except select unnest(earlier_ids));
    end if;

    -- These jobs leave their work to the new one, so they get no cancel event.
    if ids is not null then
      needs_job :=
        {schema}.cancel_waiting_jobs(ids, 'replaced', 'its row has changed') > 0 or needs_job;
    end if;

    if not needs_job then
      return;
    end if;
    exit when {schema}.timer_insert(kind, followed, due, earlier_ids = '{}');
  end loop;

  if due <= clock_timestamp() then
    perform {schema}.timer_wake();
  end if;
end
$$;

-- Follows any change of a row. `former` is null for an insert, and `followed` for a delete.
create or replace function {schema}.timer_change(
  kind {schema}.subscription, shift interval, former jsonb, followed jsonb) returns void
  language plpgsql as $$
declare
  due timestamptz := {schema}.timer_due_at(followed, shift);
  is_new boolean := former -> 'time' is distinct from followed -> 'time';
  -- A time that stays the same has had its run, unless that is still ahead.
  needs_job boolean := is_new or due > clock_timestamp();
  was_waiting boolean;
begin
  if former is not null and (due is null or former -> 'ids' <> followed -> 'ids') then
    was_waiting := {schema}.timer_cancel(kind, former, case
      when followed is null then 'its row was deleted'
      when due is null then 'its row has no time any more'
      else 'its row has changed' end);
    needs_job := needs_job or was_waiting;
  end if;

  if due is not null then
    perform {schema}.timer_replace(kind, followed, due, needs_job, is_new);
  end if;
end
$$;

-- Gives a row that a snapshot has locked the job that it should have.
--
-- It gets no new job for a time that has had one, unless the timer has cancelled that. Nor does it
-- get one if both its time and its job's had passed by `since`, when the snapshot began.
create or replace function {schema}.timer_cover(
  kind {schema}.subscription, shift interval, since timestamptz, followed jsonb) returns void
  language plpgsql as $$
declare
  due timestamptz := {schema}.timer_due_at(followed, shift);
  is_ahead boolean :=
    (followed ->> 'time')::timestamptz >= since - greatest(shift, interval '0');
  newest_id bigint := ({schema}.timer_job_ids(kind, followed))[1];
  unfinished {schema}.job;
  has_had_job boolean := false;
begin
  if newest_id is not null then
    select * into unfinished from {schema}.job j where j.id = newest_id;
    has_had_job := coalesce(unfinished.headers -> 'postrider-timer' = followed -> 'time', (
      -- An erasure removes the headers.
      select (h.headers is null or h.headers -> 'postrider-timer' = followed -> 'time')
        and (h.state <> 'cancelled' or {reason_of(job => h)} not in ('obsolete', 'replaced'))
      from {schema}.job_history h where h.id = newest_id limit 1), false);
  end if;

  if due is null or not (is_ahead or has_had_job) then
    if newest_id is not null then
      perform {schema}.timer_cancel(kind, followed, 'its row has changed');
    end if;
    return;
  end if;

  -- A job that is right, or has started, stays as it is. A snooze takes `attempt` back to zero.
  if has_had_job and (unfinished.attempt is distinct from 0
      or (greatest(unfinished.due_at, now()), unfinished.arguments, unfinished.key, unfinished.tenant)
        = (due, followed -> 'arguments', followed ->> 'key', followed ->> 'tenant')
      or exists (select from {schema}.job_attempt a where a.job_id = newest_id)) then
    return;
  end if;

  if unfinished.id is null or not {schema}.timer_move(kind.name collate "default", followed, due) then
    perform {schema}.timer_replace(kind, followed, due, not has_had_job, not has_had_job);
  end if;
end
$$;

-- Covers the rows of a piece of a snapshot.
create or replace function {schema}.timer_cover_piece(w {schema}.watch, piece jsonb[]) returns void
  language plpgsql as $$
declare
  kind {schema}.subscription := {schema}.timer_kind({schema}.timer_kind_name(w));
begin
  perform {schema}.timer_cover(kind, {schema}.timer_shift(w), coalesce(s.since, now()), followed)
  from {schema}.watch_snapshot s, unnest(piece) followed
  where s.watch_id = w.id;
end
$$;

create or replace function {schema}.timer_kind_name(w {schema}.watch) returns text
  language sql immutable as $$ select substr(w.type, length('timer:') + 1) collate "default" $$;

-- Returns how long after its row's time a job is due. A day has 24 hours in any time zone.
create or replace function {schema}.timer_shift(w {schema}.watch) returns interval
  language sql immutable as $$ select (w.timer ->> 'shift_ms')::bigint * interval '1 ms' $$;
