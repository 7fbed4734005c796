-- Why an attempt or a job ended. Version 0.3.0 leaves it null; `reason_of.sql` then tells.
lock table {schema}.job, {schema}.job_history, {schema}.job_attempt, {schema}.lane, {schema}.sample
  in access exclusive mode;

create type {schema}.end_reason as enum (
  'failed', 'timed_out', 'crashed', 'unreachable', 'snoozed', 'suspended', 'held', 'stopped',
  'cancelled', 'expired', 'skipped', 'replaced', 'obsolete', 'disabled', 'deleted', 'moved', 'erased');

-- In `job`, it is that of the last attempt, until somebody asks the running job to stop.
alter table {schema}.job add column ended_because {schema}.end_reason;
alter table {schema}.job_history add column ended_because {schema}.end_reason;
alter table {schema}.job_attempt add column ended_because {schema}.end_reason;

create or replace trigger refuse_moved after delete on {schema}.job_discarded for each row
  when (coalesce(old.ended_because = 'moved', old.last_error like 'moved to %'))
  execute function {schema}.refuse_moved_job();

-- Whether the receiver has asked for this hold, with `Retry-After`.
alter table {schema}.lane add column is_hold_requested boolean;

-- The total of failed attempts. `sample.failed` also counts the others, and is for version 0.3.0.
create sequence {schema}.failure_count;
alter table {schema}.sample add column failures bigint;

-- The function gets its body from `job_control.sql`.
create function {schema}.count_failure() returns trigger language plpgsql as 'begin return null; end';
revoke all on function {schema}.count_failure() from public;

create trigger count_failure after insert on {schema}.job_attempt for each row
  when (coalesce(new.ended_because in ('failed', 'timed_out', 'crashed', 'unreachable'),
    new.outcome in ('retry', 'discarded', 'lost') or new.outcome = 'snoozed' and new.error is not null))
  execute function {schema}.count_failure();
