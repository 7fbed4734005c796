-- Makes the partitions of today and the days ahead, and empties the default partition of events if
-- many fell into it.
--
-- Parameters:
--   :days_ahead  integer
--
-- One row: 0 when there is nothing more to do.
select {schema}.make_partitions(
  clock_timestamp() + :clock_shift * interval '1 microsecond', :days_ahead) as made
