-- Tells whether another relay may have crashed recently. A relay is `suspect` if its session was
-- *lost*, which means ended for lack of renewal, within the last ten minutes. So is one that has
-- missed a renewal. Renewals are due every third of `:lease_us`, and get two seconds of grace.
--
-- A supervisor may restart a crashed relay before any renewal is missed. So `neighbour_ids` and
-- `neighbour_names` list the other live relays on this host, and the caller checks that their
-- processes exist. The host is the part of a session's name before the colon.
--
-- Parameters:
--   :session   uuid    the caller's
--   :lease_us  bigint  the time for which a renewal extends a session
--
-- Indexes: session_pkey, session_live, and a scan of the few recent sessions. Always one row.
select coalesce(bool_or(l.is_suspect), false) as suspect,
  coalesce(array_agg(l.id) filter (where l.is_near and not l.is_suspect), '{}') as neighbour_ids,
  coalesce(array_agg(l.name) filter (where l.is_near and not l.is_suspect), '{}') as neighbour_names
from (
  select s.id, s.name,
    case
      when s.ended_at is not null
        then s.end_reason = 'lost' and s.ended_at > clock_timestamp() - interval '10 minutes'
      else s.expires_at < clock_timestamp() + greatest(
        :lease_us * interval '1 microsecond' * 2 / 3 - interval '2 seconds', interval '0')
    end as is_suspect,
    s.ended_at is null
      and split_part(s.name, ':', 1) = (
        select split_part(o.name, ':', 1) from {schema}.session o where o.id = :session) as is_near
  from {schema}.session s
  where s.id <> :session and s.runs_relay) l
