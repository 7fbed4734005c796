-- In the main database of a fleet: each process, with its reports on the databases that it is to serve.
-- `service` is the same for processes that do the same work, and `list` for those that read the same list.
create table {schema}.fleet_process (
  id uuid primary key,
  service text not null,
  name text not null,
  expires_at timestamptz not null,
  list bigint not null,
  list_problem text,
  reports jsonb not null,
  failing text[] not null
);

-- In each database of a fleet: the session through which one process of each service holds it.
create table {schema}.fleet_lease (
  service text primary key,
  session_id uuid not null
);

-- The name under which this database received the fleet's declarations. A copy of it has another name,
-- and so receives them anew.
create table {schema}.fleet_join (
  name text primary key,
  joined_at timestamptz not null default now()
);
