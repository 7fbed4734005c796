-- Ends the sessions whose lease ran out. Their silence counts only while the caller reached the
-- database itself, so after an outage all have a lease to come back. $1 since when the caller's own
-- renewals have arrived without a break, $2 how long ago that must be, $3 its last renewal, $4 how
-- long ago that may be, both in microseconds. Programs up to version 26 look at `expires_at` alone.
-- Index: session_live. Returns their names. The lock lets claims under way refer to the session, so
-- none of them can keep it from being ended.
with late as (
  select id from {schema}.session
  where ended_at is null and expires_at < clock_timestamp()
    and clock_timestamp() >= $1 + $2 * interval '1 microsecond'
    and clock_timestamp() <= $3 + $4 * interval '1 microsecond'
  for no key update skip locked
)
update {schema}.session s set ended_at = clock_timestamp(), end_reason = 'lost'
where s.id = any(array(select id from late))
returning s.id, s.name
