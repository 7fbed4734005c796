lock table {schema}.job, {schema}.job_history in access exclusive mode;

-- Only enqueued jobs have headers. `job_idempotency_key` explains when the key is null.
alter table {schema}.job add column idempotency_key uuid, add column headers jsonb;
alter table {schema}.job_history add column idempotency_key uuid, add column headers jsonb;

-- The body comes from `functions/job_context.sql`, and no job has a key before that.
create function {schema}.carry_job_context() returns trigger language plpgsql as 'begin return new; end';
create function {schema}.restore_job_context() returns trigger language plpgsql as 'begin return new; end';
revoke all on function {schema}.carry_job_context(), {schema}.restore_job_context() from public;

create trigger carry_context before insert on {schema}.job_discarded for each row
  when (new.origin <> 'fanout' and new.idempotency_key is null) execute function {schema}.carry_job_context();

create trigger restore_context after delete on {schema}.job_discarded for each row
  when (old.idempotency_key is not null) execute function {schema}.restore_job_context();
