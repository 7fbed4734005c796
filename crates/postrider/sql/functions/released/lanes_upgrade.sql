-- Upgrades the lanes of batched subscriptions with order. Up to 0.2.0 their keys shared 16 lanes, and
-- in 0.3.0 a key that was set apart had a lane by a hash of 31 bits.

do $$
declare
  unused regprocedure;
begin
  for unused in
    select p.oid from pg_catalog.pg_proc p
    where p.pronamespace = {schema_literal}::regnamespace and p.proname in (
      'batch_parts', 'batch_rows', 'choose_in_own_lane', 'choose_in_shared_lane', 'choose_whole_rows',
      'first_rows', 'fitting_rows', 'key_hashes', 'own_lane', 'running_keys', 'running_rows',
      'shared_lane_head')
  loop
    execute format('drop function %s', unused);
  end loop;
end
$$;

-- Earlier forms of the claim, which a call of the one in `released/key_claims.sql` would also match.
drop function if exists {schema}.claim_batches(
  uuid, integer, integer, integer, boolean, boolean, timestamptz, timestamptz);
drop function if exists {schema}.claim_batches(
  uuid, integer, integer, integer, boolean, boolean, timestamptz, timestamptz, bigint[]);

-- Empties those lanes by a change of lanes, and passes their holds to the keys. The locks wait for
-- the fan-outs and claims that still fill them.
do $$
begin
  if (select f.revision from {schema}.function_set f) >= 66 or not exists (
      select from {schema}.subscription s
      where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null) then
    return;
  end if;
  perform pg_advisory_xact_lock({routing_key});
  lock table {schema}.lane in share row exclusive mode;

  -- This fires the trigger `pass_hold_to_key`.
  update {schema}.lane l set held = l.held
  where l.held is not null and l.id >> 4 = l.subscription_id::bigint << 28;

  perform {schema}.move_holds(s.id) from {schema}.subscription s
  where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null;

  -- An engine of 0.3.0 would split all batches in a change, so none begins without need.
  update {schema}.subscription s set lanes_change_up_to = nextval('{schema_in_literal}.job_id_seq')
  where s.batch_max is not null and s.lane_by is not null and s.deleted_at is null
    and exists (
      select from {schema}.job j
      where j.lane_id > {schema}.shared_lane(s.id) and j.lane_id < {schema}.shared_lane(s.id + 1)
        and j.place is not null);
  update {schema}.routing r set version = r.version + 1;
end
$$;
