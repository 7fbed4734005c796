-- Deletes inbox entries past their retention.
--
-- Parameters:
--   :rows_max  integer
--
-- Always one row: 'done', 'more' (call again now) or 'busy' (call again later).
select {schema}.forget_inbox(
  clock_timestamp() + :clock_shift * interval '1 microsecond', :rows_max) as result
