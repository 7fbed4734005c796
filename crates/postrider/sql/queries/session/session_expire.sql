-- Ends sessions whose lease has expired, and returns their names. Missed heartbeats count only
-- while the caller was itself connected, so after an outage every process has a full lease to
-- reconnect.
-- $1 start of the caller's uninterrupted renewals, $2 its minimum age, $3 the caller's last
-- renewal, $4 its maximum age; ages in microseconds. Index: session_live.
-- The lock mode is compatible with foreign key checks, so a claim in progress cannot block this.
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
