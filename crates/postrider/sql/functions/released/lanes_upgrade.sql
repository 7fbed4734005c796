-- Upgrades the lanes of batched subscriptions with order. Up to version 0.2.0 their keys shared 16
-- lanes, and in 0.3.0 a key that was set apart had a lane by a hash of 31 bits.
--
-- This block passes the holds of those lanes to the keys, and empties the lanes by a change of
-- lanes, which `core/jobs/batch_triggers.sql` explains. The id of an old lane has its subscription
-- in the upper 32 bits, so it lies between that subscription's `shared_lane` and the next one's.
do $$
begin
  -- Today's lanes came with revision 66 of the functions.
  if (select f.revision from {schema}.function_set f) >= 66
    or not exists (
      select from {schema}.subscription s
      where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null)
  then
    return;
  end if;

  -- These locks wait for the fan-outs and claims that still fill the old lanes.
  perform pg_advisory_xact_lock({routing_key});
  lock table {schema}.lane in share row exclusive mode;

  -- Fires the trigger `pass_hold_to_key` for the held lanes among the 16 that were shared. Their
  -- ids differ from `shared_lane` only in the last four bits.
  update {schema}.lane l set held = l.held
  where l.held is not null and l.id >> 4 = l.subscription_id::bigint << 28;

  perform {schema}.move_holds(s.id) from {schema}.subscription s
  where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null;

  -- An engine of 0.3.0 would split all batches in a change of lanes, so one begins only if an old
  -- lane has a job.
  update {schema}.subscription s set lanes_change_up_to = nextval('{schema_in_literal}.job_id_seq')
  where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null
    and exists (
      select from {schema}.job j
      where j.lane_id > {schema}.shared_lane(s.id) and j.lane_id < {schema}.shared_lane(s.id + 1)
        and j.place is not null);

  update {schema}.routing r set version = r.version + 1;
end
$$;
