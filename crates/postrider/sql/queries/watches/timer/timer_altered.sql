-- Whether a timer's table was altered in a way that can change rows without its triggers.
--
-- Parameters:
--   :id  integer  of the timer
select {schema}.timer_is_altered(:id) as is_altered
