-- Releases the work that a move holds: in the target at its end, and in the source if it is
-- cancelled. `tenant_passes.sql` explains the passes.
--
-- Jobs are released before events, because the jobs that those events create must come later.
-- Copies are released before the work that began in this database. That work is newer but may have
-- lower numbers, so released jobs and events get new places and seqs. In the names of functions, to
-- *thaw* is to release.

-- Releases the held jobs among `ids`, and gives them their places in this order.
create or replace function {schema}.tenant_thaw_jobs(m {schema}.tenant_move, ids bigint[])
  returns void language plpgsql as $$
begin
  with held as materialized (
    select h.id,
      -- A copy has no lane yet, and `tenant_pass_clear_lanes` has taken others out of theirs.
      coalesce(h.lane_id, {schema}.lane_of(h.subscription_id, h.lane_by, h.tenant,
        coalesce(h.key, (select e.key from {schema}.event_at(h.event_seq, h.event_occurred_at) e))))
        as lane_id,

      -- Only a job of an ordered subscription, which has a `lane_on_failure`, gets a place. In the
      -- source it keeps its old place. In the target it keeps that only if it has
      -- `attempts_before`, as after an operator's retry, so that it stays at the front. Otherwise
      -- its place is its event's `seq`, or a new number if it was enqueued.
      case when h.lane_on_failure is not null then coalesce(
        case when not m.is_target or h.attempts_before is not null then h.place end,
        h.event_seq,
        nextval('{schema_in_literal}.job_id_seq')) end as place
    from (
      select j.*, s.lane_by, s.lane_on_failure
      from unnest(ids) with ordinality w(id, nth)
      join {schema}.job j on j.id = w.id
      join {schema}.subscription s on s.id = j.subscription_id
      where j.due_at > {schema}.tenant_horizon()
      order by w.nth
    ) h
  ),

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

-- Releases the held events among `seqs`, in this order. One that awaits fan-out gets a new `seq`,
-- because relays have passed its old one.
create or replace function {schema}.tenant_thaw_events(seqs bigint[]) returns void
  language plpgsql as $$
declare
  days date[] := array(
    select distinct f.occurred_at::date from {schema}.fanout_failure f where f.seq = any(seqs));
begin
  -- A copy that retention has begun would bring an event back under its old number.
  perform {schema}.stop_copies(days) where days <> '{}';
  perform {schema}.discard_copy(d) from unnest(days) d
    where to_regclass(format('%s.event_%s_kept', {schema_literal}, to_char(d, 'YYYYMMDD')))
      is not null;

  with gone as (
    delete from {schema}.fanout_failure f using unnest(seqs) with ordinality w(seq, nth)
    where f.seq = w.seq and f.retry_at = 'infinity' and not f.is_behind
    returning f.seq, f.occurred_at, w.nth
  ),

  -- The events that were not fanned out before the move.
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

  -- The events are listed for waits at once, so that no wait times out before their fan-out.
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

-- Changes the triggers so that they leave released work alone. A release in one transaction omits
-- this pass, because writers would wait until it commits.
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

-- Releases the held jobs whose ids were drawn before this pass began. Among later jobs, the pass
-- could miss one that is not yet committed, and release the next job of that key first. `after_key`
-- has two bounds: the last id read, and the last to read.
create or replace function {schema}.tenant_pass_thaw_jobs(
  m {schema}.tenant_move, out last text, out waits_for text)
  language plpgsql as $$
declare
  bounds bigint[] := coalesce(m.after_key::bigint[],
    array[0, (select s.last_value from {schema}.job_id_seq s)]);
  last_id bigint;
  ids bigint[];
begin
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
  return most in (cardinality(ids), cardinality(seqs));
end
$$;

-- Catches up with the writers, and ends the move. The last few rows are released under the locks
-- that `tenant_put_triggers` takes on `owed` and `job`, and only then do writers wait. A writer
-- locks `owed` or `job` before it draws a number, so the waiting writers get higher numbers than
-- the released rows.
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

-- Releases the held work, and ends the move in this database.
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
