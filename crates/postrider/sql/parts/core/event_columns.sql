-- The columns that the engine reads of a batched job's event. A payload that is compressed or has
-- over 2,000 bytes may be large. It is null here, and `lease_payloads` reads it.
--
-- Takes:
--   {event}  the alias of a row of `event`
--
-- Gives a select list.
{event}.id as event_id, {event}.seq, {event}.tenant, {event}.type, {event}.subject, {event}.key,
  {event}.occurred_at, {event}.content_type, {event}.headers,
  case
    when pg_column_size({event}.data) <= 2000 and pg_column_compression({event}.data) is null
      then {event}.data
  end as data,
  case
    when pg_column_size({event}.body) <= 2000 and pg_column_compression({event}.body) is null
      then {event}.body
  end as body
