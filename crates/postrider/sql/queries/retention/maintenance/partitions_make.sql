-- Makes the partitions of today and the days ahead, and empties the default partition of events if
-- many fell into it.
--
-- Parameters:
--   :days_ahead  integer
--
-- Always one row. The caller repeats the statement until `made` is 0.
select {schema}.make_partitions(
  clock_timestamp() + :clock_shift * interval '1 microsecond', :days_ahead) as made
