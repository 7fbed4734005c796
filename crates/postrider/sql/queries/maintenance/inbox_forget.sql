-- Deletes inbox entries past their retention. $1 maximum rows, $2 clock shift in microseconds.
select {schema}.forget_inbox(clock_timestamp() + $2 * interval '1 microsecond', $1) as result
