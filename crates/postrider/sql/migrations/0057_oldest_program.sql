-- From here on, programs need schema 56, that is version 0.1.1. Both releases before it call themselves 0.1.0.
-- After this text, and under its lock, the runner refuses the migration if one of their sessions is live.
lock table {schema}.session in access exclusive mode;

-- A frozen engine could otherwise renew its expired session.
update {schema}.session set ended_at = clock_timestamp(), end_reason = 'lost'
where version = '0.1.0' and ended_at is null and expires_at < now();

-- An engine checks the schema only when it starts, and not when it replaces a lost session.
create function {schema}.refuse_older_engine() returns trigger
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  raise object_not_in_prerequisite_state using
    message = format('the schema `%s` needs Postrider 0.1.1 or later, but this engine is version %s',
      tg_table_schema, new.version),
    hint = 'Stop this process, and run the newer program.';
end
$$;
revoke all on function {schema}.refuse_older_engine() from public;

create trigger refuse_older before insert or update of expires_at on {schema}.session for each row
  when (new.version = '0.1.0' and new.ended_at is null) execute function {schema}.refuse_older_engine();

-- Programs reject a version above their own in either place, but those for schema 26 read only the first.
insert into {schema}.migration (version, name) values (56, 'oldest_program');
update {schema}.function_set set schema_version = 56;

-- Only the older programs needed these.
drop trigger admit_older on {schema}.session;
drop function {schema}.admit_older_engine();

lock table {schema}.endpoint in access exclusive mode;
drop trigger keep_first_tenant_description on {schema}.endpoint;
drop trigger keep_tenant_description on {schema}.endpoint;
drop function {schema}.keep_tenant_description();

-- A new installation has no functions yet.
drop function if exists {schema}.drop_event_day(date, integer),
  {schema}.erase(text, text, jsonb, boolean, boolean, text, text, text, bigint[], jsonb);
