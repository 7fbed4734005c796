-- The statements that `watch_put` would run, in order.
select {schema}.declare_watch_preview({watch_arguments}) as statements
