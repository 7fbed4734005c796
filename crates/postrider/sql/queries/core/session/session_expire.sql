-- Ends the sessions that were not renewed in time, and returns their ids and names. It ends none
-- unless the caller has renewed its own session without a break for a whole lease period, and did
-- so lately. So after an outage, the other processes have that long to reconnect. The lock mode is
-- compatible with foreign key checks, so a claim in progress cannot block this.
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
