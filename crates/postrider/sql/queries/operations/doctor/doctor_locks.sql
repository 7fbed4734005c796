-- Reads the number of locks needed to plan a statement over all event partitions, as
-- `of_statement`, and the size of the server's lock table, as `capacity`.
--
-- Reads only the catalog. Always one row.
select
  (
    -- Each table, the parent included, takes a lock for itself and one for each index.
    select (1 + (select count(*) from pg_inherits i where i.inhparent = t.id))
      * (1 + (select count(*) from pg_index x where x.indrelid = t.id))
    from to_regclass('{schema_in_literal}.event') t(id)
  ) as of_statement,
  current_setting('max_locks_per_transaction')::bigint * (
    current_setting('max_connections')::bigint
      + current_setting('max_prepared_transactions')::bigint
  ) as capacity
