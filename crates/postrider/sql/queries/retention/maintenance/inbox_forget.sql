-- Deletes inbox entries past their retention.
--
-- Parameters:
--   :rows_max  integer
select {schema}.forget_inbox(
  clock_timestamp() + :clock_shift * interval '1 microsecond', :rows_max) as result
