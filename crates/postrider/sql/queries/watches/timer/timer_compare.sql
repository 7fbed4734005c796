-- Compares some rows of a timer's table with their jobs.
--
-- Parameters:
--   :id        integer  of the timer
--   :rows_max  integer
--
-- Always one row, whose `rows` is null if the table cannot be read. The function `timer_compare` in
-- `timer_rows.sql` describes the columns.
select c.rows, c.is_whole, c.missing, c.overdue, c.outdated, c.orphaned, c.examples, c.has_memory
from {schema}.timer_compare(:id, :rows_max) c
