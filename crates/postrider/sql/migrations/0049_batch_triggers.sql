-- The triggers that make batches safe from statements that do not know them. Their functions get
-- their bodies from `functions/batch_triggers.sql`, and no batch exists before that.
create function {schema}.split_changed_batch() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.place_retried_job() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.follow_batching() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.admit_older_engine() returns trigger language plpgsql as 'begin return new; end';
revoke all on function {schema}.split_changed_batch(), {schema}.place_retried_job(),
  {schema}.follow_batching(), {schema}.admit_older_engine() from public;

create trigger admit_older after insert on {schema}.session for each row
  when (new.knows_batches is null and new.version <> 'pull') execute function {schema}.admit_older_engine();

create trigger follow_batching before update on {schema}.subscription for each row
  when (num_nonnulls(old.batch_max, new.batch_max, old.lanes_change_up_to) > 0)
  execute function {schema}.follow_batching();

create trigger place_retried after delete on {schema}.job_history for each row
  when (old.state <> 'completed' and old.origin = 'fanout' and old.key is null)
  execute function {schema}.place_retried_job();

create trigger split_deleted after delete on {schema}.job_history for each row
  when (old.batch_size is not null) execute function {schema}.split_changed_batch();

create trigger split_changed after delete or update of state, due_at, cancel_requested_at, lane_id, place
  on {schema}.job for each row when (old.batch_size is not null) execute function {schema}.split_changed_batch();
