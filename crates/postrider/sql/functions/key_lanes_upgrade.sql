-- What version 0.2.0 needs of `key_lanes.sql`. It had 16 shared lanes, and ran their rows whole and
-- in the order of their places. It now runs only single jobs in own lanes.

drop function if exists {schema}.batch_parts({schema}.job_batch, bigint[], integer),
  {schema}.key_hashes({schema}.job_batch);

-- Returns how many lanes its claim takes for `most` jobs.
create or replace function {schema}.lanes_to_claim(first_lane bigint, most bigint) returns bigint
  language sql immutable as $$
  select most
$$;

-- Moves the first jobs of a locked shared lane to their own lanes, as single jobs.
create or replace function {schema}.set_first_jobs_apart(subscription integer) returns void
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  lane constant bigint := {schema}.shared_lane(subscription);
  ids bigint[] := array(
    select unnest(coalesce((j.batch).ids, array[j.id]))
    from (
      select j.id, j.batch from {schema}.job j
      where j.ctid = any((select addresses from {schema}.first_rows(lane, 500))::tid[])
      for no key update skip locked) j);
begin
  if ids = '{}' then
    return;
  end if;

  perform {schema}.split_off(ids, null, false, false);
  perform {schema}.set_apart(
    array_agg(j.id), array_agg({schema}.own_lane(subscription, ({key_hashes(row => j)})[1])))
  from {schema}.job j
  where j.id = any(ids);

  -- The claim takes the lane's next turn from a job that has just left it.
  {call_lanes(jobs => (select subscription as subscription_id, lane as lane_id), due_at => now())};
end
$$;

-- Returns 1 if its claim may go on to lock `seen_first`, the job that it takes for the first of a
-- locked lane, and otherwise 0. That claim does not see what changes here. It skips a row that has
-- changed, and then leaves the lane alone for a moment.
create or replace function {schema}.admit_first_job(lane bigint, seen_first bigint) returns integer
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  subscription integer := (select l.subscription_id from {schema}.lane l where l.id = lane);
  is_free boolean;
  first {schema}.job;
  shared record;
begin
  if lane = {schema}.shared_lane(subscription) then
    perform {schema}.set_first_jobs_apart(subscription);
    return 0;
  end if;

  -- The shared lane is read first, because jobs come from there.
  is_free := {schema}.lock_claims(subscription);
  select * into shared from {schema}.shared_lane_head(subscription);

  select * into first from {schema}.job j
  where j.id = seen_first and j.id = (
    select o.id from {schema}.job o where o.lane_id = lane and o.place is not null
    order by o.place, o.id limit 1)
  for no key update skip locked;
  if not found then
    return 0;
  elsif first.batch_size is not null then
    perform {schema}.split_batch(first, (first.batch).ids, 1);
    return 0;
  end if;

  if not is_free or (lane & 2147483647) = any(shared.key_hashes) or first.event_seq >= shared.place then
    update {schema}.job j set attempt = j.attempt where j.id = first.id;
  end if;
  return 1;
end
$$;

-- Returns how many of a lane's first rows its claim may start. This function is stable, so that it
-- reads the first job from that claim's snapshot.
create or replace function {schema}.rows_at_once(lane bigint, most bigint) returns integer
  language plpgsql stable set plan_cache_mode = force_generic_plan as $$
begin
  return {schema}.admit_first_job(lane, (
    select j.id from {schema}.job j where j.lane_id = lane and j.place is not null
    order by j.place, j.id limit 1));
end
$$;

-- Empties the 16 lanes by a change of lanes, and passes their holds to the keys. The routing lock
-- waits for the fan-outs that still fill them.
do $$
begin
  if (select f.revision from {schema}.function_set f) >= 48 or not exists (
      select from {schema}.subscription s
      where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null) then
    return;
  end if;
  perform pg_advisory_xact_lock({routing_key});

  update {schema}.lane l set held = l.held
  where l.held is not null and l.id >> 4 = l.subscription_id::bigint << 28;

  update {schema}.subscription s set lanes_change_up_to = nextval('{schema_in_literal}.job_id_seq')
  where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null;
  update {schema}.routing r set version = r.version + 1;
end
$$;
