-- How events of a type were routed at an event's fan-out, or how they are routed now if that
-- fan-out is still to come.
--
--   was_internal  the type was not external at the fan-out; `is_internal` says so of the present
--   has_history   `routing_history` has every change since the fan-out
--   is_unchanged  the routing version is still that of the fan-out
--   had_webhooks  the subscription `webhook.fanout` existed then; null if it does not exist now
--   has_relay     a live engine runs a relay
--
-- Parameters:
--   :event_type       text
--   :routing_version  bigint       of the fan-out, or null if there was none
--   :fanned_out_at    timestamptz  null if there was no fan-out
--
-- Indexes: event_type_pkey, routing_history_of_row, session_live. Always one row.
select coalesce(
    (select h.settings ->> 'exposure'
     from {schema}.routing_history h
     where h.source = 'event_type'
       and h.key = :event_type
       and h.routing_version >= :routing_version
     order by h.id limit 1),
    t.exposure::text) is distinct from 'external' as was_internal,
  t.exposure is distinct from 'external' as is_internal,
  coalesce(:fanned_out_at > r.history_since, true) as has_history,
  coalesce(:routing_version = r.version, true) as is_unchanged,
  (select s.created_routing_version <= coalesce(:routing_version, r.version)
   from {schema}.subscription s
   where s.name = 'webhook.fanout' and s.deleted_at is null) as had_webhooks,
  exists (
    select from {schema}.session o
    where o.ended_at is null and o.expires_at > now() and o.runs_relay) as has_relay
from {schema}.routing r
left join {schema}.event_type t on t.type = :event_type
