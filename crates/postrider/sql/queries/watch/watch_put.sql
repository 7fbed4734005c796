-- Watches a table.
select {schema}.watch({watch_arguments}) as id
