-- Begins or continues a sleep or wait. $1 job id, $2 token, $3 name, $4 duration in microseconds, $5 type
-- or null, $6 subject, $7 time of the earliest event, $8 clock shift in microseconds.
-- Always one row, with either a result or a delay.
select w.result, (extract(epoch from w.delay) * 1000000)::bigint as delay_us
from {schema}.begin_wait($1, $2, $3, $4 * interval '1 microsecond', $5, $6, $7, $8 * interval '1 microsecond') w
