-- Whether there is something to rescue: a lease of a session that has ended. $1 how long ago at most, in
-- microseconds. Asked every two seconds, and to plan rescue_jobs takes twenty times as long. Index:
-- lease_of_session. No row: there is nothing.
select l.token from {schema}.session s join {schema}.lease l on l.session_id = s.id
where s.ended_at > clock_timestamp() - $1 * interval '1 microsecond' limit 1
