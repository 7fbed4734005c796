-- Whether a claim takes several jobs of a key, which the consumer gets in order.
alter table {schema}.subscription add column is_pipelined boolean,
  add constraint pipelining_is_of_ordered_batches check (
    is_pipelined is not true or batch_max is not null and lane_on_failure is not null);

-- The hash of each job's tenant and key, for a row that a fan-out puts into a shared lane. Where it
-- is null, a claim reads the events.
alter table {schema}.job add column key_hashes integer[],
  alter column key_hashes set storage external;

-- A shared lane lists the jobs of several claims. The list changes too often to compress it.
alter table {schema}.lane drop constraint running_is_bounded,
  add constraint running_is_bounded check (cardinality(running) <= 10000) not valid,
  alter column running set storage external;

-- The function gets its body from `functions/key_lanes.sql`. Ids below 16 cover the shared lanes of
-- version 0.2.0 too.
create function {schema}.pass_hold_to_key() returns trigger language plpgsql as 'begin return new; end';
revoke all on function {schema}.pass_hold_to_key() from public;

create trigger pass_hold_to_key after insert or update of held on {schema}.lane for each row
  when (new.held is not null and new.id >> 4 = new.subscription_id::bigint << 28)
  execute function {schema}.pass_hold_to_key();

-- A claim orders a key's jobs by their events, so a retried job needs no special place.
lock table {schema}.job_history in access exclusive mode;
drop trigger place_retried on {schema}.job_history;
drop function {schema}.place_retried_job();
