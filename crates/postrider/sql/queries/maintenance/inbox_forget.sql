-- Forgets what consumers applied before the time of the inbox. $1 most rows, $2 clock shift in
-- microseconds.
select {schema}.forget_inbox(clock_timestamp() + $2 * interval '1 microsecond', $1) as result
