-- Watches a table.
select {schema}.declare_watch({watch_arguments}) as id
