-- The columns that a watch's table had when its triggers were made; see
-- `watch_layout.sql`. They are not in `watch`, whose whole rows version 0.3.0 compares
-- among the databases of a fleet.
create table {schema}.watch_layout (
  watch_id integer primary key references {schema}.watch on delete cascade,
  table_oid oid not null,
  numbers smallint[] not null,
  names text[] not null,
  types text[] not null,
  constraint each_column_is_whole check (
    cardinality(names) = cardinality(numbers) and cardinality(types) = cardinality(numbers))
);
