-- Sets, moves and cancels the job of a row that a timer tracks. The timer's trigger calls these
-- functions in the writer's transaction: `timer_move` for a plain change of the time, and otherwise
-- `timer_change`, at the end of this file. `timer_rows.sql` calls them for existing rows.
--
-- These functions get a row as its *description*, a JSON object. The parameter `followed` describes
-- the row as it is, and `former` as it was before a change.
--
--   ids                     its primary key, as texts
--   time                    the value of the timer's column
--   arguments, key, tenant  those of its job
--   deadline                when its job expires, if it does
--
-- The job is unique by `ids`, so each row has an entry in `unique_key`, its *unique key*. The job's
-- header `postrider-timer` has the time for which it was set. The unique key *remembers* that time
-- too, because it outlasts the job's history. A job is *waiting* if it is pending and has stored no
-- step. Only such a job is ever moved or cancelled.
--
-- The row's lock makes its writers take turns. A writer locks the job too, so an engine claims the
-- job either after the writer's commit, or before the writer's lock. A job that was claimed first
-- is left alone, and the writer sets a new one. `tests/it/worlds/timer.world` tries each order.
--
-- A unique key is stored under a hash of the kind's id and the row's `ids`. But a kind has another
-- id in each database, so a unique key that has come with a moved tenant is stored under a
-- *portable* hash. That is made from the name that the kind had first, which is `former_names[1]`
-- after a rename.

-- Returns the name of a timer's job kind.
create or replace function {schema}.timer_kind_name(w {schema}.watch) returns text
  language sql immutable as $$ select substr(w.type, length('timer:') + 1) collate "default" $$;

-- Returns how long after its row's time a job is due. A day has 24 hours in any time zone.
create or replace function {schema}.timer_shift(w {schema}.watch) returns interval
  language sql immutable as $$ select (w.timer ->> 'shift_ms')::bigint * interval '1 ms' $$;

-- Returns how long after a row's time it takes until that time and the job's due time have both
-- passed. That is the shift for a job that is due after the time, and otherwise zero.
create or replace function {schema}.timer_lag(w {schema}.watch) returns interval
  language sql immutable as $$ select greatest({schema}.timer_shift(w), interval '0') $$;

-- Returns how long after a row's time its job expires, or null.
create or replace function {schema}.timer_expiry(w {schema}.watch) returns interval
  language sql immutable as $$
  select {schema}.timer_lag(w) + (w.timer ->> 'expires_after_ms')::bigint * interval '1 ms'
$$;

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

-- Returns what makes a row's job unique, as `unique_identity` does for other jobs. No `enqueue` can
-- produce the same value. The tenant is left empty, so that a row still finds its job after its
-- tenant has changed.
create or replace function {schema}.timer_identity(followed jsonb) returns jsonb
  language sql stable as $$
  select jsonb_build_array('', 'timer', followed -> 'ids')
$$;

-- Returns when a row's job is due, or null if it needs none. A time that is null, or 100 years or
-- more ahead, such as `infinity`, stands for never. A due time in the past becomes now, so that the
-- job does not count as delayed. The first branch keeps a very old time from overflowing in the
-- sum.
create or replace function {schema}.timer_due_at(followed jsonb, shift interval)
  returns timestamptz language sql stable as $$
  select case
    when (followed ->> 'time')::timestamptz < now() - interval '100 years' then now()
    when (followed ->> 'time')::timestamptz < now() + interval '100 years'
      then greatest((followed ->> 'time')::timestamptz + shift, now())
  end
$$;

-- Returns whether a row's deadline has passed, so that its time gets no job.
create or replace function {schema}.timer_has_expired(followed jsonb) returns boolean
  language sql stable as $$ select ((followed ->> 'deadline')::timestamptz <= now()) is true $$;

-- Returns whether a write has left a time as it was. Many drivers keep only milliseconds, and some
-- only seconds, so a row that is read and saved again has lost the rest.
create or replace function {schema}.timer_is_same_time(former timestamptz, written timestamptz)
  returns boolean language sql stable as $$
  select former is not distinct from written
    or (written = date_trunc('milliseconds', former)
      or written = former::timestamptz(3)
      or written = date_trunc('second', former)) is true
$$;

-- Returns whether a remembered time is within `tolerance` of a row's time. It adds nothing to the
-- row's time, which may be so late that a sum would overflow.
create or replace function {schema}.timer_is_near(
  remembered timestamptz, row_time timestamptz, tolerance interval) returns boolean
  language sql stable as $$
  select (row_time = remembered
    or row_time > remembered - tolerance and row_time < remembered + tolerance) is true
$$;

-- Returns until when a unique key remembers its row's time: the 30 days on which `timer_bounds`
-- relies, and one more as a margin.
create or replace function {schema}.timer_kept_until(row_time timestamptz, due timestamptz)
  returns timestamptz language sql stable as $$
  select greatest(row_time, due) + interval '31 days'
$$;

-- Notes in a row's unique key that its time has a job. `job_id` is used only for a new key.
create or replace function {schema}.timer_remember(
  kind {schema}.subscription, followed jsonb, due timestamptz, job_id bigint) returns void
  language plpgsql as $$
declare
  identity jsonb := {schema}.timer_identity(followed);
  row_time timestamptz := followed ->> 'time';
begin
  insert into {schema}.unique_key as u
    (hash, job_id, enqueued_at, looked_at, timer_time, kept_until, portable_hash, tenant_hash)
  values (
    {schema}.unique_hash(to_jsonb(kind.id), identity), timer_remember.job_id, now(), now(),
    row_time, {schema}.timer_kept_until(row_time, due),
    {schema}.unique_hash(to_jsonb(coalesce(kind.former_names[1], kind.name)), identity),
    hashtextextended(followed ->> 'tenant', 0))
  on conflict on constraint unique_key_pkey do update
    set (timer_time, kept_until, tenant_hash)
      = (excluded.timer_time, excluded.kept_until, excluded.tenant_hash)
    -- Writes only what is news: another time or tenant, a first `kept_until`, or a later one for a
    -- job that is not due yet.
    where (u.timer_time, u.tenant_hash) is distinct from (excluded.timer_time, excluded.tenant_hash)
      or u.kept_until is null
      or due > now() and u.kept_until < excluded.kept_until;
end
$$;

-- Returns the newest job of a row, and then the earlier ones that may be unfinished. Returns null
-- if the row has no unique key.
create or replace function {schema}.timer_job_ids(
  kind {schema}.subscription, followed jsonb, out ids bigint[]) language plpgsql as $$
declare
  identity jsonb := {schema}.timer_identity(followed);
  own_hash bytea := {schema}.unique_hash(to_jsonb(kind.id), identity);
begin
  select u.job_id || u.earlier_job_ids into ids from {schema}.unique_key u where u.hash = own_hash;

  -- The key may have come with a moved tenant, and is then stored under its portable hash.
  if not found and {has_received_tenants} then
    perform {schema}.adopt_unique_key(own_hash,
      {schema}.unique_hash(to_jsonb(coalesce(kind.former_names[1], kind.name)), identity));
    select u.job_id || u.earlier_job_ids into ids
      from {schema}.unique_key u where u.hash = own_hash;
  end if;
end
$$;

-- Locks and returns the *waiting* jobs among `ids`: the pending ones without steps. A job that runs
-- or has steps is left alone, because it may be the one that changes its row.
create or replace function {schema}.lock_waiting_jobs(ids bigint[], out waiting bigint[])
  language plpgsql as $$
declare
  candidate_id bigint;
begin
  waiting := '{}';
  foreach candidate_id in array coalesce(ids, '{}') loop
    perform from {schema}.job j where j.id = candidate_id and j.state = 'pending' for no key update;
    continue when not found;

    -- The job may have run and stored a step while the lock above was awaited. Only a new
    -- statement, with its new snapshot, sees that step.
    perform from {first_stored_step(job_id => candidate_id)};
    if not found then
      waiting := waiting || candidate_id;
    end if;
  end loop;
end
$$;

-- Cancels the waiting jobs among `ids`, and returns their number. `words` become their error, and
-- replace that of an earlier attempt. Their unique keys forget their times, since no job has run
-- for those.
create or replace function {schema}.cancel_waiting_jobs(
  ids bigint[], why {schema}.end_reason, words text) returns integer language plpgsql as $$
declare
  waiting bigint[] := {schema}.lock_waiting_jobs(ids);
  waiting_id bigint;
begin
  foreach waiting_id in array waiting loop
    update {schema}.job j set last_error = words
      where j.id = waiting_id and j.last_error is not null;
    perform {schema}.cancel_enqueued(waiting_id, why, words);
    update {schema}.unique_key u set timer_time = null, kept_until = null
      where u.job_id = waiting_id and u.timer_time is not null;
  end loop;
  return cardinality(waiting);
end
$$;

-- Cancels the job of a row and forgets its time. Returns whether a job was waiting.
create or replace function {schema}.timer_cancel(
  kind {schema}.subscription, followed jsonb, reason text) returns boolean
  language plpgsql as $$
declare
  ids bigint[] := {schema}.timer_job_ids(kind, followed);
  own_hash bytea := {schema}.unique_hash(to_jsonb(kind.id), {schema}.timer_identity(followed));
  is_moving boolean := {schema}.tenant_is_moving(followed ->> 'tenant');
  was_waiting boolean;
begin
  -- The transaction's snapshot may be too old to show the row's unique key, and the job would then
  -- silently stay. To find out, this inserts a placeholder with the job id 0, which raises a
  -- serialization failure if a hidden key exists. Otherwise the placeholder is deleted again.
  if ids is null and current_setting('transaction_isolation') <> 'read committed' then
    insert into {schema}.unique_key (hash, job_id, enqueued_at, looked_at)
      values (own_hash, 0, now(), now()) on conflict do nothing;
    delete from {schema}.unique_key u where u.hash = own_hash and u.job_id = 0;
  end if;

  -- If the row's tenant is moving to this database, its job may still be on the way. This notes
  -- that the job is to be cancelled on arrival.
  if is_moving and ({schema}.tenant_moving()).is_target then
    {cancel_arriving_job(
      portable_hash => {schema}.unique_hash(to_jsonb(coalesce(kind.former_names[1], kind.name)),
        {schema}.timer_identity(followed)))};
  end if;

  was_waiting := {schema}.cancel_waiting_jobs(ids, 'obsolete', reason) > 0;

  -- Forgets the time, unless `cancel_waiting_jobs` has done so. A row that leaves with its tenant
  -- keeps its remembered time, for the other database.
  if ids is not null and not was_waiting and not is_moving then
    update {schema}.unique_key u set timer_time = null, kept_until = null
      where u.hash = own_hash and u.timer_time is not null;
  end if;
  return was_waiting;
end
$$;

-- Cancels the waiting jobs that a kind's timer has set, and that are due later than `after`. It
-- looks at up to `jobs_max` of them, or at all if that is null, and returns how many it has looked
-- at.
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

-- Inserts a job for a row, and returns true. If it must be the `only_one` and the row has a waiting
-- job, returns false instead.
create or replace function {schema}.timer_insert(
  kind {schema}.subscription, followed jsonb, due timestamptz, only_one boolean) returns boolean
  language plpgsql as $$
declare
  at timestamptz := clock_timestamp();
  new_id bigint;
begin
  -- Takes the insert's table lock before drawing the id, which is the job's place in an ordered
  -- lane. Otherwise the job could get ahead of those that the end of a tenant's move renumbers
  -- under its own lock; see `enqueue`.
  lock table only {schema}.job in row exclusive mode;
  new_id := nextval('{schema_in_literal}.job_id_seq');

  -- `claim_unique_job` returns the row's waiting job as a duplicate, if it has one. With a
  -- `unique_for` of zero nothing is a duplicate, so the new job takes the unique key over from any
  -- other.
  if {schema}.claim_unique_job(kind.id, coalesce(kind.former_names[1], kind.name),
      {schema}.timer_identity(followed), new_id, '{pending}',
      case when not only_one then interval '0' end, -- unique_for
      at,
      true, -- will_change
      followed ->> 'tenant')
      is not null then
    return false;
  end if;

  -- The part gives the CTE `added`. A timer's job never goes to a shared lane, so `is_batched` of
  -- `lane_of` is false.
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

  perform {schema}.timer_remember(kind, followed, due, new_id);
  if followed ? 'deadline' then
    perform {schema}.set_expiry(new_id, (followed ->> 'deadline')::timestamptz, null);
  end if;
  return true;
end
$$;

-- Wakes the engines for a job that is due now. It notifies only if a relay is asleep. Such a relay
-- holds the wake lock, so that the try to share it fails; see `wake_relay`. Jobs that are due later
-- are found by polling.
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
-- its lane. A job that moves to another time gets a new idempotency key, because it may have used
-- its old one before a snooze.
create or replace function {schema}.timer_move(kind_name text, followed jsonb, due timestamptz)
  returns boolean language plpgsql as $$
declare
  -- The job that can be moved, or nulls if there is none. It is found without a lock, and may run
  -- and store a step before the update. So it is moved only if its `xmin` is still the same.
  seen record;
  moved record;
  row_time timestamptz := followed ->> 'time';
  deadline timestamptz := followed ->> 'deadline';
  kept timestamptz := {schema}.timer_kept_until(row_time, due);
  new_idempotency_key uuid;
begin
  -- The job must be the row's only one (no `earlier_job_ids`), be pending, have the row's key and
  -- tenant, and have no step. It must have used no attempt, but a snooze uses none.
  select j.id, j.xmin, j.headers ->> 'postrider-timer' as time into seen
    from {schema}.job j
    where j.id = (
        select u.job_id from {schema}.unique_key u
        where u.earlier_job_ids is null and u.hash = (
          select {schema}.unique_hash(to_jsonb(s.id), {schema}.timer_identity(followed))
          from {schema}.subscription s where s.name = kind_name and s.deleted_at is null))
      and j.state = 'pending' and j.attempt = 0
      and ((j.key, j.tenant) = (followed ->> 'key', followed ->> 'tenant')) is true
      and (select true from {first_stored_step(job_id => j.id)}) is null;

  if not {schema}.timer_is_same_time(seen.time::timestamptz, row_time) then
    new_idempotency_key := gen_random_uuid();
  end if;

  update {schema}.job j
    set due_at = due, start_by = deadline, arguments = followed -> 'arguments',
      headers = jsonb_build_object('postrider-timer', followed -> 'time'),
      idempotency_key = coalesce(new_idempotency_key, j.idempotency_key)
    where j.id = seen.id and j.xmin = seen.xmin
    returning j.subscription_id, j.lane_id, j.due_at into moved;
  if not found then
    return false;
  elsif moved.lane_id is not null then
    {wake_lanes(jobs => (select moved.subscription_id, moved.lane_id, moved.due_at))};
  end if;

  update {schema}.unique_key u set timer_time = row_time, kept_until = kept
    where u.job_id = seen.id;

  if due <= clock_timestamp() then
    perform {schema}.timer_wake();
  end if;
  return true;
end
$$;

-- Replaces a row's waiting jobs with one that is due at `due`. A row without a waiting job gets one
-- only if `needs_job` is set. With `is_new`, as after a change of the row's time, all waiting jobs
-- are replaced. Otherwise those for the row's earlier times are spared, so that their retries go
-- on.
create or replace function {schema}.timer_replace(
  kind {schema}.subscription, followed jsonb, due timestamptz, needs_job boolean, is_new boolean)
  returns void language plpgsql as $$
declare
  ids bigint[];
  earlier_ids bigint[] := '{}';
begin
  -- A running job may fail meanwhile, and is then a waiting job again. `timer_insert` then returns
  -- false, and the next turn of the loop cancels that job.
  loop
    ids := {schema}.timer_job_ids(kind, followed);
    if ids is not null and not is_new then
      earlier_ids := array(
        select j.id from {schema}.job j
        where j.id = any(ids)
          and not {schema}.timer_is_same_time(
            (j.headers ->> 'postrider-timer')::timestamptz, (followed ->> 'time')::timestamptz));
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
    -- The new job must be the row's `only_one`, unless earlier jobs were spared.
    exit when {schema}.timer_insert(kind, followed, due, earlier_ids = '{}');
  end loop;

  if due <= clock_timestamp() then
    perform {schema}.timer_wake();
  end if;
end
$$;

-- Returns whether a job that has not been tried yet differs from its row, or from its `due` time if
-- that is given.
create or replace function {schema}.timer_needs_adjusting(
  job_id bigint, followed jsonb, due timestamptz) returns boolean language plpgsql stable as $$
begin
  perform from {schema}.job j
    where j.id = job_id and j.attempt = 0
      and ((j.arguments, j.key, j.tenant)
          <> (followed -> 'arguments', followed ->> 'key', followed ->> 'tenant')
        or due is not null and (greatest(j.due_at, now()), j.start_by)
          is distinct from (due, (followed ->> 'deadline')::timestamptz));
  if not found then
    return false;
  end if;

  -- A snooze takes `attempt` back to zero, so only `job_attempt` shows that the job was tried.
  return not exists (
    select from {schema}.job_attempt a where a.job_id = timer_needs_adjusting.job_id);
end
$$;

-- Updates the waiting job of a row whose time has not changed, as for a new key or shift. A time
-- that has had its run gets no other.
create or replace function {schema}.timer_adjust(
  kind {schema}.subscription, followed jsonb, due timestamptz, job_id bigint) returns void
  language plpgsql as $$
begin
  if {schema}.timer_needs_adjusting(job_id, followed, due) then
    if not {schema}.timer_move(kind.name collate "default", followed, due) then
      perform {schema}.timer_replace(kind, followed, due, false, true); -- needs_job, is_new
    end if;
  end if;
  perform {schema}.timer_remember(kind, followed, due, job_id);
end
$$;

-- Returns the id of the job that a row's time has or has had, or null.
create or replace function {schema}.timer_served_by(kind {schema}.subscription, followed jsonb)
  returns bigint language plpgsql as $$
declare
  ids bigint[] := {schema}.timer_job_ids(kind, followed);
begin
  if ids is null then
    return null;
  end if;

  -- Waits for a transaction that is cancelling the job, because that clears the remembered time.
  perform {schema}.lock_waiting_jobs(ids);
  return (
    select u.job_id from {schema}.unique_key u
    where u.hash = {schema}.unique_hash(to_jsonb(kind.id), {schema}.timer_identity(followed))
      and {schema}.timer_is_near(u.timer_time, (followed ->> 'time')::timestamptz, '1 second'));
end
$$;

-- Applies any change of a row to its job. `former` is null for an insert, and `followed` for a
-- delete.
create or replace function {schema}.timer_change(
  kind {schema}.subscription, shift interval, former jsonb, followed jsonb) returns void
  language plpgsql as $$
declare
  due timestamptz := {schema}.timer_due_at(followed, shift);
  is_new_time boolean := not {schema}.timer_is_same_time(
    (former ->> 'time')::timestamptz, (followed ->> 'time')::timestamptz);
  had_time boolean := former ->> 'time' is not null;
  served_by bigint;
  needs_job boolean;
begin
  -- Nothing that concerns the job has changed.
  if not is_new_time
      and former - '{time,deadline}'::text[] = followed - '{time,deadline}'::text[] then
    return;
  -- The row keeps its time, or gets its first. Either time may have had a job already.
  elsif due is not null and not (had_time and is_new_time) then
    served_by := {schema}.timer_served_by(kind, case when had_time then former else followed end);
  end if;

  -- A timer forgets a row's time when the row is deleted or its time becomes null. So if a row's
  -- first time is remembered, the row is a copy: it was restored or has moved here, or a new column
  -- replaces the timer's. It keeps the job that it has or has had.
  if not had_time and served_by is not null then
    perform {schema}.timer_adjust(kind, followed, due, served_by);
    return;
  -- A new time whose deadline has passed is treated like no time.
  elsif is_new_time and {schema}.timer_has_expired(followed) then
    due := null;
  end if;

  -- A new time needs a job. An unchanged one does only if it is still to come and has none, as when
  -- the timer's snapshot has not reached the row yet.
  needs_job := is_new_time or served_by is null and due > clock_timestamp();

  -- The former job is cancelled if the row needs none any more, or has another primary key. In the
  -- second case, a job that was waiting is set again below, under the new primary key.
  if former is not null and (due is null or former -> 'ids' <> followed -> 'ids') then
    needs_job := {schema}.timer_cancel(kind, former,
      case
        when followed is null then 'its row was deleted'
        when followed ->> 'time' is not null and {schema}.timer_has_expired(followed)
          then 'its row has a time that has long passed'
        when due is null then 'its row has no time any more'
        else 'its row has changed'
      end) or needs_job;
  end if;

  if due is not null then
    perform {schema}.timer_replace(kind, followed, due, needs_job, is_new_time);
    perform {schema}.timer_remember(kind, followed, due, served_by) where served_by is not null;
  end if;
end
$$;
