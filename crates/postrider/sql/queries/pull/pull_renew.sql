-- Extends a pull's lease. $1 session, $2 the `version` of pull sessions, $3 lease in microseconds.
-- Index: session_pkey. No row: the session has ended or is not a pull session.
update {schema}.session s set expires_at = clock_timestamp() + $3 * interval '1 microsecond'
where s.id = $1 and s.version = $2 and s.ended_at is null
returning s.id
