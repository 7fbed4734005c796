-- Releases the work that a tenant's move holds: in the target database at the move's end, and in
-- the source if the move is cancelled. The entry points, `tenant_release` and `tenant_cancel`, are
-- at the end of this file. In the names of functions, to *thaw* is to release.
--
-- A held job is due `tenant_delay()` late, and so after `tenant_horizon()`. A held event has a row
-- in `fanout_failure` that is never retried. `tenant_hold.sql` explains both, and
-- `tenant_passes.sql` explains the functions `tenant_pass_NAME`. `m` is the move's row.
--
-- Jobs are released before events, because the jobs that those events create must come later. The
-- copies from the source are released before the work that began in this database. That work is
-- newer but may have lower numbers, so released jobs and events get new places and seqs.

-- Releases the held jobs among `ids`. Those that draw a new place do so in the order of `ids`.
create or replace function {schema}.tenant_thaw_jobs(m {schema}.tenant_move, ids bigint[])
  returns void language plpgsql as $$
begin
  with held as materialized (
    select h.id,
      -- A copy has no lane yet, and `tenant_pass_clear_lanes` has taken some jobs out of theirs.
      coalesce(h.lane_id, {schema}.lane_of(h.subscription_id, h.lane_by, h.tenant,
        coalesce(h.key, (select e.key from {schema}.event_at(h.event_seq, h.event_occurred_at) e))))
        as lane_id,

      -- Only a job of an ordered subscription, which has a `lane_on_failure`, gets a place. It gets
      -- the first of these that is not null:
      --
      -- - Its old place, in the source. In the target, the old place counts only if the job has
      --   `attempts_before`, as after an operator's retry, so that such a job stays at the front.
      -- - The `seq` of its event.
      -- - A new number, which puts an enqueued job behind those that were released before it.
      case when h.lane_on_failure is not null then coalesce(
        case when not m.is_target or h.attempts_before is not null then h.place end,
        h.event_seq,
        nextval('{schema_in_literal}.job_id_seq')) end as place
    -- The jobs that are still held, sorted so that `nextval` above numbers them in order.
    from (
      select j.*, s.lane_by, s.lane_on_failure
      from unnest(ids) with ordinality w(id, nth)
      join {schema}.job j on j.id = w.id
      join {schema}.subscription s on s.id = j.subscription_id
      where j.due_at > {schema}.tenant_horizon()
      order by w.nth
    ) h
  ),

  -- Undoes the hold. A job gets its old due time back, or the present time if that has passed.
  freed as (
    update {schema}.job j
    set due_at = greatest(j.due_at - {schema}.tenant_delay(), now()),
      lane_id = h.lane_id,
      place = h.place
    from held h
    where j.id = h.id
    returning j.id, j.subscription_id, j.lane_id
  ),

  -- An open wait may have missed its event while the job was held.
  woken_waits as (
    insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
    select s.subject_hash, f.id, f.id
    from freed f
    join {schema}.job_step s on s.job_id = f.id
    where s.finished_at is null and s.subject_hash is not null
  )

  -- Wakes each lane at once, because a job that is due later may have stood in front of due ones.
  {wake_lanes(jobs => freed, due_at => now())};
end
$$;

-- Releases the held events among `seqs`, in the order of that array. An event that awaits fan-out
-- gets a new `seq`, because relays have passed its old one. A copied event that the source had
-- fanned out already only loses its row in `fanout_failure`.
create or replace function {schema}.tenant_thaw_events(seqs bigint[]) returns void
  language plpgsql as $$
declare
  days date[] := array(
    select distinct f.occurred_at::date from {schema}.fanout_failure f where f.seq = any(seqs));
begin
  -- Before retention drops a day, it gathers the events to keep in a table `event_YYYYMMDD_kept`,
  -- which then replaces the day's partition. That table would bring an event back under its old
  -- `seq`. So retention is kept from filling it now, and a table that it has begun is dropped.
  perform {schema}.stop_copies(days) where days <> '{}';
  perform {schema}.discard_copy(d) from unnest(days) d
    where to_regclass(format('%s.event_%s_kept', {schema_literal}, to_char(d, 'YYYYMMDD')))
      is not null;

  -- Deletes the rows that hold the events. The conditions leave the rows of real failures alone.
  with gone as (
    delete from {schema}.fanout_failure f using unnest(seqs) with ordinality w(seq, nth)
    where f.seq = w.seq and f.retry_at = 'infinity' and not f.is_behind
    returning f.seq, f.occurred_at, w.nth
  ),

  -- The events that have no row in `fanout`, and so are still owed, each with its new `seq`.
  owing as materialized (
    select g.*, nextval('{schema_in_literal}.event_seq') as new_seq
    from (
      select * from gone g
      where (
        select true from {schema}.fanout o
        where o.seq = g.seq and o.occurred_at = g.occurred_at) is null
      order by g.nth
    ) g
  ),

  renumbered_events as (
    update {schema}.event e set seq = o.new_seq
    from owing o
    where (e.seq, e.occurred_at) = (o.seq, o.occurred_at)
  ),

  renumbered_keys as (
    update {schema}.record_key k set seq = o.new_seq
    from owing o
    where k.occurred_at = o.occurred_at and k.seq = o.seq
  ),

  renumbered_steps as (
    update {schema}.job_step s set event_seq = o.new_seq, listed_up_to = null
    from owing o
    where s.event_seq = o.seq
  ),

  -- The events are queued to be listed for waits at once, so that no wait times out before their
  -- fan-out. One row has them all. `having` omits it if there are none, or if no type is awaited.
  fed as (
    insert into {schema}.wait_feed (first_at, last_at, seqs)
    select min(o.occurred_at), max(o.occurred_at), array_agg(o.new_seq)
    from owing o
    having count(*) > 0 and exists (select from {schema}.awaited_type t where t.kept_until > now())
  )

  insert into {schema}.owed select o.new_seq, o.occurred_at from owing o;

  perform {schema}.wake_relay('owed') where found;
end
$$;

-- Changes the triggers of `tenant_hold.sql` so that they do not hold released work again. A release
-- in one transaction omits this pass: changing a trigger locks its table, so writers would wait for
-- the whole release.
create or replace function {schema}.tenant_pass_loosen(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
begin
  update {schema}.tenant_move u set is_releasing = true where u.id = m.id;
  perform {schema}.tenant_put_triggers();
end
$$;

-- Releases the copied jobs, in the order that they had in the source.
create or replace function {schema}.tenant_pass_thaw_copied_jobs(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  -- The `place` and `new_id` of the last job of the previous call.
  after bigint[] := coalesce(m.after_key, '{0,0}');
  ids bigint[];
begin
  select max(array[r.place, r.new_id]), array_agg(r.new_id order by r.place, r.new_id)
    into last, ids
    from (
      select * from {schema}.tenant_move_row r
      where r.place is not null and (r.place, r.new_id) > (after[1], after[2])
      order by r.place, r.new_id limit {schema}.tenant_rows_max()) r;

  perform {schema}.tenant_thaw_jobs(m, ids);
end
$$;

-- Releases the held jobs whose ids were drawn before this pass began. Later jobs are left to
-- `tenant_pass_finish`: here the pass could miss one that is not yet committed, and release the
-- next job of the same key first. `after_key` is an array of two ids: the last one read, and the
-- last one to read.
create or replace function {schema}.tenant_pass_thaw_jobs(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  bounds bigint[] := coalesce(m.after_key::bigint[],
    array[0, (select s.last_value from {schema}.job_id_seq s)]);
  last_id bigint;
  ids bigint[];
begin
  -- `tenant_window` expects a single id as its key.
  m.after_key := bounds[1];
  select w.last, array(select id from unnest(w.ids) id where id <= bounds[2]) into last_id, ids
    from {schema}.tenant_window(m, 'job') w;
  perform {schema}.tenant_thaw_jobs(m, ids);
  last := case when last_id < bounds[2] then array[last_id, bounds[2]] end;
end
$$;

-- Releases the copied events, in the order that they had in the source.
create or replace function {schema}.tenant_pass_thaw_copied_events(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  seqs bigint[];
begin
  select max(r.old_id), array_agg(r.new_id order by r.old_id)
    into last, seqs
    from (
      select * from {schema}.tenant_move_row r
      where r.kind = 'event' and r.old_id > coalesce(m.after_key::bigint, 0)
      order by r.old_id limit {schema}.tenant_rows_max()) r;

  perform {schema}.tenant_thaw_events(seqs);
end
$$;

-- Releases the held events. Like `tenant_pass_thaw_jobs`, this pass reads only what was numbered
-- before it began, and keeps both bounds in `after_key`.
create or replace function {schema}.tenant_pass_thaw_events(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  bounds bigint[] := coalesce(m.after_key::bigint[],
    array[0, (select s.last_value from {schema}.event_seq s)]);
  seqs bigint[];
begin
  -- A full chunk means that more may follow. Otherwise `last` is null, and the pass ends.
  select case count(*) when {schema}.tenant_rows_max() then array[max(f.seq), bounds[2]] end,
      array_agg(f.seq order by f.seq)
    into last, seqs
    from (
      select * from {schema}.fanout_failure f
      where f.seq > bounds[1] and f.seq <= bounds[2]
      order by f.seq limit {schema}.tenant_rows_max()) f;

  perform {schema}.tenant_thaw_events(seqs);
end
$$;

-- Empties `tenant_move_row`. Deleting its rows is cheap, so a call takes more than in other passes.
create or replace function {schema}.tenant_pass_forget_rows(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
begin
  delete from {schema}.tenant_move_row r where r.ctid = any(array(
    select o.ctid from {schema}.tenant_move_row o limit 25 * {schema}.tenant_rows_max()));
  -- The empty key asks for another call, until one finds nothing to delete.
  last := case when found then '' end;
end
$$;

-- Releases up to `most` of the jobs and of the events that are still held, and returns whether more
-- may be left. If `most` is null, it releases all and returns null.
create or replace function {schema}.tenant_thaw_rest(m {schema}.tenant_move, most integer)
  returns boolean language plpgsql as $$
declare
  ids bigint[] := array(select j.id from {schema}.tenant_held_jobs() j order by j.id limit most);
  seqs bigint[];
begin
  perform {schema}.tenant_thaw_jobs(m, ids);
  seqs := array(select f.seq from {schema}.tenant_held_events() f order by f.seq limit most);
  perform {schema}.tenant_thaw_events(seqs);
  -- More may be left if either list has reached the limit.
  return most in (cardinality(ids), cardinality(seqs));
end
$$;

-- Releases the work that writers have added during the earlier passes, and ends the move. While at
-- least 2,000 jobs or events are left, it releases that many and asks for another call. The last
-- few are released under the locks that `tenant_put_triggers` takes on `owed` and `job`, and only
-- then do writers wait. A writer locks `owed` or `job` before it draws a number, so the waiting
-- writers get higher numbers than the released rows.
create or replace function {schema}.tenant_pass_finish(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
begin
  if {schema}.tenant_thaw_rest(m, 2000) then
    last := '';
    return;
  end if;

  update {schema}.tenant_move u set finished_at = now(), tenant = null where u.id = m.id;
  perform {schema}.tenant_put_triggers();
  perform {schema}.tenant_thaw_rest(m, most => null);
  delete from {schema}.tenant_move_claim;
end
$$;

-- Releases the held work, and ends the move in this database. `plan` is the move's row as JSON.
-- Like `tenant_advance`, it returns null when it is done, and otherwise must be called again.
create or replace function {schema}.tenant_release(plan jsonb) returns jsonb language plpgsql as $$
begin
  perform set_config('postrider.moving', 'on', true);
  return {schema}.tenant_advance(plan,
    case when plan ? 'in_steps' then '{loosen}'::text[] end
      || '{drop_duplicates,thaw_copied_jobs,thaw_jobs,thaw_copied_events,thaw_events,'
        'forget_rows,finish}'::text[]);
end
$$;

-- Releases the held work, deletes the webhook sources that the move has created, and forgets the
-- move. `tenant_import_source` has noted each source that it created with a `new_id` of 1.
create or replace function {schema}.tenant_cancel(plan jsonb) returns jsonb language plpgsql as $$
declare
  unfinished jsonb;
begin
  delete from {schema}.source s
    where ({schema}.tenant_moving()).id = (plan ->> 'id')::uuid
      and {schema}.tenant_new_id('source', hashtextextended(s.name, 0)) = 1;

  unfinished := {schema}.tenant_release(plan);
  delete from {schema}.tenant_move m where m.id = (plan ->> 'id')::uuid and unfinished is null;
  return unfinished;
end
$$;
