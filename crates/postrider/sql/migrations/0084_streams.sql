-- The owner of each stream. `streams.sql` explains the columns.
create table {schema}.stream (
  subscription_id integer primary key,
  session_id uuid not null,
  rank smallint,
  cleared_on text
);

-- The id of the lane that each job's key has, for a row that a fan-out puts into a shared lane.
-- Where it is null, a claim reads the events. Only version 0.3.0 uses `key_hashes`.
alter table {schema}.job add column key_lanes bigint[],
  alter column key_lanes set storage external;

-- The functions get their bodies from `streams.sql` and `filter_errors.sql`.
create function {schema}.call_shared_lane() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.block_lane_of_unjudged() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.follow_end_of_order() returns trigger language plpgsql as 'begin return new; end';
revoke all on function {schema}.call_shared_lane(), {schema}.block_lane_of_unjudged(),
  {schema}.follow_end_of_order() from public;

-- No claim and no completion sets `due_at`, so they do not parse this condition.
create trigger call_shared_lane after update of due_at on {schema}.job for each row
  when (old.state = 'running' and new.state = 'pending'
    and new.lane_id = new.subscription_id::bigint << 32)
  execute function {schema}.call_shared_lane();

create trigger block_lane_of_unjudged before update of next_due_at on {schema}.lane for each row
  when (new.next_due_at = '2400-01-01 00:00+00' and new.held is null)
  execute function {schema}.block_lane_of_unjudged();

create trigger follow_end_of_order after update of lane_on_failure on {schema}.subscription for each row
  when (old.lane_on_failure is not null and new.lane_on_failure is null)
  execute function {schema}.follow_end_of_order();
