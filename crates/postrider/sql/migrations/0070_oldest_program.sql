-- From here on, programs need schema 69, that is version 0.2.0.
-- After this text, and under its lock, the runner refuses the migration if an older session is live.
lock table {schema}.session in access exclusive mode;
lock table {schema}.endpoint in access exclusive mode;
lock table {schema}.job_discarded in access exclusive mode;

-- A frozen engine could otherwise renew its expired session.
update {schema}.session set ended_at = clock_timestamp(), end_reason = 'lost'
where version = '0.1.1' and ended_at is null and expires_at < now();

-- An engine checks the schema only when it starts, and not when it replaces a lost session.
create or replace function {schema}.refuse_older_engine() returns trigger
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  raise object_not_in_prerequisite_state using
    message = format('the schema `%s` needs Postrider 0.2.0 or later, but this engine is version %s',
      tg_table_schema, new.version),
    hint = 'Stop this process, and run the newer program.';
end
$$;

create or replace trigger refuse_older before insert or update of expires_at on {schema}.session
  for each row when (new.version in ('0.1.0', '0.1.1') and new.ended_at is null)
  execute function {schema}.refuse_older_engine();

-- Programs for schema 26 do not read this, but migration 57 has left them a row in `migration`.
update {schema}.function_set set schema_version = 69;

-- Only version 0.1.1 needed these.
drop trigger excuse_older on {schema}.endpoint;
drop trigger carry_context on {schema}.job_discarded;
drop trigger restore_context on {schema}.job_discarded;
drop function {schema}.excuse_older_engine(), {schema}.carry_job_context(),
  {schema}.restore_job_context();

-- A new installation has no functions yet.
drop function if exists {schema}.load_steps(bigint, bigint),
  {schema}.begin_wait(bigint, bigint, text, interval, text, text, timestamptz, interval);
