-- The *floor* of a shared lane (see `key_lanes.sql`) is a place below which it has no row. Claims
-- read the lane from there. Otherwise each would have to step over the index entries of all
-- finished rows that vacuum cannot remove yet, because of an old snapshot.
--
-- The floor must never hide a job, because that job would be overtaken. In this it differs from the
-- `scan_bounds` of `claim_jobs.sql`, which may be wrong for a while.
--
-- Whoever puts a row into the lane takes the floor's lock in share mode, and lowers the floor in
-- the same transaction. A claim raises it only while nobody else has that lock.
--
-- A floor is stored as ranges of places in `scan_position.unhandled`, and is the lowest start among
-- them. To raise it to 5000, a claim replaces them all by `[5000,)`. To lower it to 4200, a writer
-- adds a row with `[4200,4201)`, so that writers never update the same row. Until a claim has
-- stored a range without an upper end, the lane has no floor.

-- Returns the key of the advisory lock that protects a lane's floor.
create or replace function {schema}.lane_floor_lock(lane bigint) returns bigint
  language sql immutable as $$
  select hashtextextended({schema_literal} || '.floor', lane)
$$;

-- Returns a lane's floor, or a number below every place if it has none. Without `group by`,
-- `having` drops the query's only row unless one of the ranges has no upper end.
create or replace function {schema}.lane_floor(lane bigint) returns bigint
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return coalesce(
    (select min(lower(p.unhandled))
     from {schema}.scan_position p
     where p.queue = 'lane ' || lane
     having bool_or(upper_inf(p.unhandled))),
    -9223372036854775807);
end
$$;

-- Lowers the floor for a row that enters a shared lane below it; a trigger on `job`.
create or replace function {schema}.lower_lane_floor() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  perform pg_advisory_xact_lock_shared({schema}.lane_floor_lock(new.lane_id));

  -- A row at or above the floor needs nothing. But above READ COMMITTED, the floor may have risen
  -- since the snapshot, so there the place is always stored.
  if current_setting('transaction_isolation') = 'read committed' then
    if new.place >= {schema}.lane_floor(new.lane_id) then
      return null;
    end if;
  end if;

  insert into {schema}.scan_position (queue, unhandled)
    select 'lane ' || new.lane_id, int8multirange(int8range(new.place, new.place + 1))
    where new.place is not null;
  return null;
end
$$;

-- Returns the first place in a lane from `floor` on, or null if it has no row there.
create or replace function {schema}.first_place(lane bigint, floor bigint) returns bigint
  language plpgsql stable set plan_cache_mode = force_generic_plan set enable_sort = off as $$
begin
  return (
    select j.place from {schema}.job j
    where j.lane_id = lane and j.place >= floor
    order by j.place, j.id
    limit 1);
end
$$;

-- Returns the place of a shared lane's first pending row, or null.
create or replace function {schema}.first_pending_place(lane bigint) returns bigint
  language plpgsql stable set plan_cache_mode = force_generic_plan set enable_sort = off as $$
begin
  return (
    select j.place from {schema}.job j
    where j.lane_id = lane and j.place >= (select {schema}.lane_floor(lane)) and j.state = 'pending'
    order by j.place, j.id
    limit 1);
end
$$;

-- Raises the floor to the lane's first row, if that is at least `step_min` higher and no row is
-- being added. Needs `read committed`.
create or replace function {schema}.raise_lane_floor(lane bigint, step_min bigint) returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  floor bigint := {schema}.lane_floor(lane);
begin
  -- Does nothing if the step would be too small, or if the lane is empty, which makes the test
  -- null.
  if ({schema}.first_place(lane, floor) >= greatest(floor, 0) + step_min) is not true then
    return;
  elsif current_setting('session_replication_role') = 'replica' then
    -- Triggers do not fire in this mode, so `lower_lane_floor` would not lower the floor again.
    return;
  elsif not pg_try_advisory_xact_lock({schema}.lane_floor_lock(lane)) then
    return;
  end if;

  -- Looks again, because a lower row may have committed before the lock was taken.
  floor := {schema}.first_place(lane, {schema}.lane_floor(lane));
  if floor is not null then
    delete from {schema}.scan_position p where p.queue = 'lane ' || lane;
    insert into {schema}.scan_position (queue, unhandled)
      values ('lane ' || lane, int8multirange(int8range(floor, null)));
  end if;
end
$$;
