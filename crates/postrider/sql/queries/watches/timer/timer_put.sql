-- Sets a timer, and leaves its existing rows to `watch_piece`. The result is 'created', 'changed'
-- or 'unchanged'.
select {schema}.set_timer({timer_arguments}, existing_rows => false) as result
