-- Makes the partitions of today and the days ahead, and empties the default partition of events
-- where many fell into it. $1 days, $2 clock shift in microseconds. One row: 0 when there is
-- nothing more to do.
select {schema}.make_partitions(clock_timestamp() + $2 * interval '1 microsecond', $1) as made
