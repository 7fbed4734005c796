-- The locks needed to plan a statement over all event partitions, the number of Postrider
-- connections that may do so at once, and the size of the server's lock table.
-- $1 prefix of Postrider's application names. Reads only the catalog. Always one row.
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
    + current_setting('max_prepared_transactions')::bigint) as capacity
