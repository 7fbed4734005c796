-- Limits on the backlog of a tenant or type, with the latest measurement.
create table {schema}.backlog_limit (
  scope text not null,
  name text collate "C" not null,
  backlog_max integer not null,
  backlog bigint not null default 0,
  is_refusing boolean not null default false,
  -- The last event that `backlog` accounts for.
  counted_seq bigint not null default 0,
  measured_at timestamptz not null default clock_timestamp(),
  -- When the next measurement is due.
  due_at timestamptz not null default clock_timestamp(),
  primary key (scope, name),
  constraint scope_is_known check (scope in ('tenant', 'type')),
  constraint backlog_limit_is_sane check (backlog_max between 1 and 1000000)
);

-- Unfinished erasures. A row keeps the counts across interruptions, until they go into the receipt.
create table {schema}.erasure (
  id bigint generated always as identity primary key,
  -- The selection itself is not stored, because it names the customer.
  selection_hash bytea not null,
  reference text,
  counts jsonb not null default '{}',
  continued_at timestamptz not null default clock_timestamp(),
  constraint a_selection_has_one_erasure unique (selection_hash)
);

-- Whether a backlog limit may apply to events of this type. `record` reads this row anyway, so it
-- needs no further lookup while there are no limits. Comes last, because its lock blocks writers.
alter table {schema}.event_type add column is_limited boolean not null default false;
