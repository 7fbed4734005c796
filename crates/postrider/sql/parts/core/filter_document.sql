-- An event as the filter of a subscription or an endpoint sees it.
--
-- Takes:
--   {event}                 a row with the columns of `event`
--   {data} = {event}.data   its payload, which the caller may have cut down for the filters
--
-- Gives a jsonb expression.
jsonb_build_object(
  'id', {event}.id, 'type', {event}.type, 'tenant', {event}.tenant, 'subject', {event}.subject,
  'key', {event}.key, 'occurred_at', {event}.occurred_at, 'data', {data},
  'headers', coalesce({event}.headers, '{}'))
