-- The names that a subscription or job kind had before, the first one first; see
-- `functions/rename.sql`.
alter table {schema}.subscription
  add column former_names text[],
  add constraint former_names_are_few check (cardinality(former_names) between 1 and 100);

-- A trigger also stops version 0.2.0, which knows no former names. Its body comes from `functions/`.
create function {schema}.reserve_former_names() returns trigger
  language plpgsql as 'begin return new; end';
revoke all on function {schema}.reserve_former_names() from public;

create trigger reserve_former_names before insert on {schema}.subscription
  for each row execute function {schema}.reserve_former_names();

create index subscription_renamed on {schema}.subscription (id)
  where former_names is not null and deleted_at is null;

-- `functions/apps.sql` describes these tables.
create table {schema}.app_declaration (
  object text collate "C" constraint an_object_has_one_app primary key,
  app_id uuid not null,
  app_name text constraint app_name_is_short check (octet_length(app_name) between 1 and 255),
  has_run boolean not null default false,
  dropped_at timestamptz,
  pauses boolean not null,
  paused_at timestamptz
);

create table {schema}.app_session (
  session_id uuid primary key references {schema}.session on delete cascade,
  app_id uuid not null,
  objects text[] not null
);
