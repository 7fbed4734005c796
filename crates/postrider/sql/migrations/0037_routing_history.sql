-- The replaced settings of types, subscriptions and endpoints, which explain why an earlier event
-- was not sent. Triggers write them, so older programs do too.
create table {schema}.routing_history (
  id bigint generated always as identity primary key,
  -- The table and primary key of the changed row.
  source text collate "C" not null,
  key text collate "C" not null,
  -- The old values of the columns that select events.
  settings jsonb not null,
  -- The last routing version with these values. Changes to endpoints do not raise it.
  routing_version bigint not null,
  replaced_at timestamptz not null default clock_timestamp(),
  is_deleted boolean not null
);
create index routing_history_of_row on {schema}.routing_history (source, key, id);
create index routing_history_deleted on {schema}.routing_history ((settings ->> 'tenant'), replaced_at)
  where is_deleted;

-- The arguments name the key column, then the columns to keep. The schema comes from the trigger,
-- so that it can be renamed.
create function {schema}.keep_routing_history() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  replaced jsonb := to_jsonb(old);
begin
  execute format('insert into %1$I.routing_history (source, key, settings, routing_version, is_deleted)
      select $1, $2, $3, r.version, $4 from %1$I.routing r', tg_table_schema)
    using tg_table_name::text, replaced ->> tg_argv[0],
      (select jsonb_object_agg(c, replaced -> c) from unnest(tg_argv[1:]) c), tg_op = 'DELETE';
  return null;
end
$$;
revoke all on function {schema}.keep_routing_history() from public;

-- The column lists keep other updates, such as an endpoint's health, from evaluating the conditions.
create trigger keep_history after update of exposure on {schema}.event_type
  for each row when (old.exposure <> new.exposure)
  execute function {schema}.keep_routing_history('type', 'exposure');

create trigger keep_history after update of globs, tenant, filter, sink on {schema}.subscription
  for each row when ((old.globs, old.tenant, old.filter::text, old.sink)
    is distinct from (new.globs, new.tenant, new.filter::text, new.sink))
  execute function {schema}.keep_routing_history('id', 'globs', 'tenant', 'filter', 'sink');

create trigger keep_history
  after update of globs, subject_patterns, filter, disabled_reason on {schema}.endpoint
  for each row when ((old.globs, old.subject_patterns, old.filter::text, old.disabled_reason)
    is distinct from (new.globs, new.subject_patterns, new.filter::text, new.disabled_reason))
  execute function {schema}.keep_routing_history(
    'id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

create trigger keep_history_of_deleted after delete on {schema}.endpoint
  for each row execute function {schema}.keep_routing_history(
    'id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

-- The history has every change after this time. Comes last, because its lock blocks fan-outs.
alter table {schema}.routing add column history_since timestamptz not null default now();
