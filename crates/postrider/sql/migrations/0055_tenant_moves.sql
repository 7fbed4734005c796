-- A tenant's move, with the same id in its source and its target. On Citus, all tenants of `shard` move.
-- A finished move keeps only the tenant's hash, which shows that the tenant has left or arrived.
create table {schema}.tenant_move (
  id uuid primary key,
  tenant text,
  tenant_hash bytea not null,
  shard bigint,
  source text not null,
  target text not null,
  is_target boolean not null,
  started_at timestamptz not null default clock_timestamp(),
  switched_at timestamptz,
  finished_at timestamptz
);
create unique index one_move_at_a_time on {schema}.tenant_move ((true)) where finished_at is null;

-- In the target of an unfinished move: the numbers that copied rows have in both databases.
create table {schema}.tenant_move_row (
  kind text not null,
  old_id bigint not null,
  new_id bigint not null,
  constraint a_row_is_copied_once primary key (kind, old_id)
);
create index tenant_move_row_by_new_id on {schema}.tenant_move_row (kind, new_id);
