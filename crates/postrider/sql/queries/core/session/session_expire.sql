-- Ends sessions whose lease has expired, and returns their names. Missed heartbeats count only
-- while the caller was itself connected, so after an outage every process has a full lease to
-- reconnect. The lock mode is compatible with foreign key checks, so a claim in progress cannot
-- block this.
--
-- Parameters:
--   :renewing_since   timestamptz  the start of the caller's uninterrupted renewals
--   :renewing_min_us  bigint       the minimum age of that start
--   :renewed_at       timestamptz  the caller's last renewal
--   :renewed_max_us   bigint       the maximum age of that renewal
--
-- Index: session_live.
with late as (
  select id
  from {schema}.session
  where ended_at is null
    and expires_at < clock_timestamp()
    and clock_timestamp() >= :renewing_since + :renewing_min_us * interval '1 microsecond'
    and clock_timestamp() <= :renewed_at + :renewed_max_us * interval '1 microsecond'
  for no key update skip locked
)

update {schema}.session s
set ended_at = clock_timestamp(), end_reason = 'lost'
where s.id = any(array(select id from late))
returning s.id, s.name
