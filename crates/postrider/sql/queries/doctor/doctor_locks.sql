-- How many locks a statement takes that is planned anew over all days of events, how many of
-- Postrider's connections may plan one at once, and for how many locks the server has room. $1 the name
-- that Postrider's connections begin with. Reads the catalog alone. Always one row.
select (
    select count(*) + coalesce(sum(i.indexes), 0)::bigint
    from pg_partition_tree('{schema_in_literal}.event') t
    cross join lateral (select count(*) as indexes from pg_index x where x.indrelid = t.relid) i
  ) as of_statement, (
    select count(*) from pg_stat_activity a
    where starts_with(a.application_name, $1) and a.datname = current_database()
  ) as connections,
  current_setting('max_locks_per_transaction')::bigint * (
    current_setting('max_connections')::bigint
    + current_setting('max_prepared_transactions')::bigint) as room
