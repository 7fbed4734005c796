-- The statements that `timer_put` would run, in order.
select {schema}.timer_preview({timer_arguments}) as statements
