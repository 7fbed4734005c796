-- Order by key in a batched subscription: where its jobs wait. `key_claims.sql` starts them.
--
-- Batches exist to write fewer rows than there are events, and a lane for each key would undo that.
-- So fan-outs put all jobs into one *shared lane*, in batches that may have a key many times.
--
-- A claim reads only the *head* of the shared lane, which is its first pending rows. A key whose
-- jobs would fill the head, and so delay other keys, is *set apart*: as its jobs reach the head,
-- they move to the *key's lane*, which is the one that it would have without batches. That happens
-- to a key which has failed, must wait, is slow or floods the lane. The key stays apart while its
-- lane has a job or is held.
--
-- The order of a key's jobs is that of their events' seqs, whichever lanes and rows they are in.
-- Rows are sorted by `place`, which is never above the seq of the row's first job. So no job in a
-- row, or in the rows after it, has a seq below that row's place. No job starts while:
--
-- - another lease has a job of its key,
-- - its key is set apart, if the job is in the shared lane,
-- - a pending row of the shared lane is placed before it, if the job is in its key's lane.
--
-- A stream is an exception. All its running jobs are with its owner, which queues later jobs behind
-- them in memory. So there, running jobs count for none of these rules; see `streams.sql`.

-- Returns the id of the key's lane for each event, for a row of `job` whose `key_lanes` is null.
create or replace function {schema}.key_lanes_of_events(
  subscription integer, seqs bigint[], times timestamptz[])
  returns bigint[] language plpgsql stable set plan_cache_mode = force_generic_plan as $$
begin
  return array(
    select {schema}.lane_of(subscription, 'key', coalesce(e.tenant, ''), e.key)
    from unnest(seqs, times) with ordinality m(seq, at, nth)
    left join {schema}.event_at(m.seq, m.at) e on true
    order by m.nth);
end
$$;

-- Returns those of `key_lanes` whose keys are set apart: the lane has a job or is held. A running
-- job counts only with `counts_running`. Usually no key is set apart, which one scan shows.
--
-- Indexes: job_place_in_lane, lane_held, lane_pkey.
create or replace function {schema}.keys_apart(
  subscription integer, key_lanes bigint[], counts_running boolean, at timestamptz)
  returns bigint[] language plpgsql stable
  set plan_cache_mode = force_generic_plan set enable_bitmapscan = off as $$
#variable_conflict use_variable
begin
  if not exists (
      select from {schema}.job j where j.lane_id = any(key_lanes) and j.place is not null)
    and not exists (
      select from {schema}.lane l where l.subscription_id = subscription and l.held is not null)
  then
    return '{}';
  end if;

  return array(
    select k.id
    from (select distinct unnest(key_lanes) as id) k
    where (select true from {schema}.job j
        where j.lane_id = k.id and j.place is not null and (counts_running or j.state = 'pending')
        limit 1)
      or (select l.held_until > at from {schema}.lane l where l.id = k.id));
end
$$;

-- Returns the key's lane for the job `job_id`, which is in the row `own`. `nth` is the job's
-- position in the batch. If the row is no batch, its own columns name the event.
create or replace function {schema}.key_lane_of_job(own {schema}.job, job_id bigint) returns bigint
  language plpgsql stable as $$
declare
  nth constant integer := coalesce(array_position((own.batch).ids, job_id), 1);
begin
  return ({schema}.key_lanes_of_events(own.subscription_id,
    array[coalesce((own.batch).seqs[nth], own.event_seq)],
    array[coalesce((own.batch).times[nth], own.event_occurred_at)]))[1];
end
$$;

-- Returns the job that `job_id` waits for, to show it to an operator: the earliest job of the same
-- key before it. `own` is the row of the shared lane that contains `job_id`. The function looks
-- only in the key's lane and in the first row of the shared lane, so null does not prove that there
-- is no earlier job.
create or replace function {schema}.first_job_of_key(own {schema}.job, job_id bigint) returns bigint
  language plpgsql stable set plan_cache_mode = force_generic_plan as $$
declare
  nth constant integer := coalesce(array_position((own.batch).ids, job_id), 1);
  own_seq constant bigint := coalesce((own.batch).seqs[nth], own.event_seq);
  key_lane constant bigint := {schema}.key_lane_of_job(own, job_id);
begin
  return (
    select k.id
    from (
      -- The first job in the key's lane.
      (select j.id, j.event_seq, key_lane as lane
       from {schema}.job j
       where j.lane_id = key_lane and j.place is not null
       order by j.place, j.id limit 1)

      union all

      -- The jobs in the first row of the shared lane.
      select unnest(coalesce((j.batch).ids, array[j.id])),
        unnest(coalesce((j.batch).seqs, array[j.event_seq])),
        unnest({key_lanes(row => j)})
      from (
        select * from {schema}.job j
        where j.lane_id = own.lane_id and j.place >= {schema}.lane_floor(own.lane_id)
        order by j.place, j.id limit 1) j
    ) k
    where k.lane = key_lane and k.event_seq < own_seq
    order by k.event_seq
    limit 1);
end
$$;

-- Moves locked, pending rows to the lanes of their keys, which `own_lanes` has for each row. Each
-- row has jobs of one key only. Each of these lanes is woken for when its earliest moved job is
-- due.
create or replace function {schema}.set_apart(row_ids bigint[], own_lanes bigint[]) returns void
  language plpgsql set plan_cache_mode = force_generic_plan as $$
begin
  perform {schema}.keep_batches_whole(true);

  with moved as (
    update {schema}.job j
    set lane_id = own_lanes[array_position(row_ids, j.id)], place = j.event_seq
    where j.id = any(row_ids)
    returning j.subscription_id, j.lane_id, j.due_at
  )
  {wake_lanes(
    jobs => moved, due_at => greatest(now(), min(j.due_at) over (partition by j.lane_id)))};
end
$$;

-- Holds a key's lane because of a job that has failed in the shared lane, and returns the lane's
-- id. The `cause` says what has become of the job:
--
-- - 'parked': it is discarded. The lane starts nothing until it is released, and `until` is
--   ignored.
-- - 'blocked': it is still pending, and is retried while the later jobs of its key wait behind it.
--
-- Unless the key is parked, `until` is the time before which the lane starts no job. If it is null,
-- the hold adds no delay, so the failed job runs again when it is due.
create or replace function {schema}.hold_key(
  subscription integer, of_tenant text, of_key text, cause {schema}.lane_held, reason text,
  job_id bigint, since timestamptz default now(), until timestamptz default null)
  returns bigint language plpgsql as $$
declare
  key_lane bigint := {schema}.lane_of(subscription, 'key', of_tenant, of_key);
begin
  insert into {schema}.lane as l
    (id, subscription_id, tenant, key, held, held_reason, held_job_id, held_at, held_until)
  values (key_lane, subscription, of_tenant, of_key, cause, reason, job_id, since,
    case when cause = 'parked' then 'infinity' else until end)
  on conflict (id) do update
    set (tenant, key, held, held_reason, held_job_id, held_at, held_until, version) = (
      excluded.tenant, excluded.key, excluded.held, excluded.held_reason, excluded.held_job_id,
      excluded.held_at, excluded.held_until, l.version + 1);

  -- A job that blocks its key is still pending, and moves to the key's lane at once. It must be
  -- there, because the hold ends when that lane sees the job leave.
  perform {schema}.set_apart(array[j.id], array[key_lane])
  from (
    select j.id from {schema}.job j
    where j.id = job_id and j.state = 'pending' for no key update) j;

  return key_lane;
end
$$;

-- Moves a hold from a shared lane to the lane of the key that it names; a trigger on `lane`. A
-- rescue or an upgrade puts such a hold there.
create or replace function {schema}.pass_hold_to_key() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp
  set enable_seqscan = off set jit = off as $$
begin
  update {schema}.lane l
    set (held, held_reason, held_job_id, held_at, held_until, tenant, key) =
      (null, null, null, null, null, null, null)
  where l.id = new.id;

  perform {schema}.hold_key(new.subscription_id, new.tenant, new.key, new.held, new.held_reason,
    new.held_job_id, new.held_at, new.held_until);

  -- A rescue may have discarded the jobs of several keys, but the lane's row can name only one. So
  -- this parks the keys of the other discarded jobs that the lane lists as running.
  perform {schema}.hold_key(h.subscription_id, h.tenant,
    coalesce((select e.key from {schema}.event_at(h.event_seq, h.event_occurred_at) e), ''),
    'parked', h.last_error, h.id)
  from {schema}.job_history h
  where new.held = 'parked' and h.id = any(new.running) and h.id <> new.held_job_id
    and h.state = 'discarded';
  return null;
end
$$;
