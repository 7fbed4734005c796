-- Creates partitions for today and the coming days, for events recorded before an engine runs.
select {schema}.make_partitions(clock_timestamp(), {days_ahead});
