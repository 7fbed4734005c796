-- The roles and the application's tables. The programs own the schemas and are not superusers.
create role engine login password '{password}';
create role app login password '{password}' in role engine;
alter database postgres owner to engine;
set role engine;
create schema torture;

-- Producers lock an account before they record, which defines the order of its events.
create table torture.account (id integer primary key, balance bigint not null default 0);
insert into torture.account (id) select generate_series(1, 1000);

-- One row for each business transaction, which shows whether it survived a failover or restore.
create table torture.transaction (id bigint primary key);

-- The effects that must happen exactly once. No constraint prevents a repeat.
create table torture.effect (
  id bigint generated always as identity primary key, subscription text, event_id uuid);
create function torture.apply(event jsonb) returns void language sql as $$
  insert into torture.effect (subscription, event_id) values ('function', (event->>'id')::uuid)
$$;
