-- The function gets its body from `functions/lane_floor.sql`, and no lane has a floor before that.
create function {schema}.lower_lane_floor() returns trigger language plpgsql as 'begin return new; end';
revoke all on function {schema}.lower_lane_floor() from public;

create trigger lower_lane_floor after insert or update of lane_id, place on {schema}.job for each row
  when (new.lane_id = new.subscription_id::bigint << 32)
  execute function {schema}.lower_lane_floor();
