-- Decides whether an event passes the filter of a subscription or an endpoint.
--
-- Takes:
--   {filter}                a jsonpath, or null to pass every event
--   {event}                 a row with the columns of `event`
--   {data} = {event}.data   its payload, which the caller may have cut down for the filters
--
-- Gives an expression: null if the event passes, 'no' if it does not, or else the filter's error.
case when {filter} is not null then
  {schema}.filter_verdict({filter}, {filter_document(event => {event}, data => {data})})
end
