-- Stores the errors of filters on their subscriptions, where operators see them.
--
-- Parameters:
--   :errors  jsonb  an object from subscription id to error
--
-- Index: subscription_pkey. Returns nothing.
update {schema}.subscription s
set filter_error = e.value, filter_error_at = clock_timestamp()
from jsonb_each_text(:errors) e
where s.id = e.key::integer
