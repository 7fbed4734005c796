-- Opens a session. $1 id, $2 name, $3 version of the program, $4 whether it runs a relay,
-- $5 lease in microseconds, $6 master key ids, $7 host, $8 its kinds of sinks, $9 whether its handlers
-- are piped. Index: session_pkey. Always one row: when that was, and when the server was started.
-- Version 0.1.1 makes no batches beside a session that lacks `knows_batches`.
insert into {schema}.session
  (id, name, version, runs_relay, started_at, expires_at, master_key_ids, knows_batches, host, sinks, is_piped)
values ($1, left($2, 255), $3, $4, clock_timestamp(), clock_timestamp() + $5 * interval '1 microsecond', $6, true,
  left($7, 255), $8, $9)
returning started_at as at, pg_postmaster_start_time() as server_started_at
