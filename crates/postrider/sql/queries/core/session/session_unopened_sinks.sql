-- Notes the subscriptions whose sinks a session cannot open, so that it does not count as handling
-- them.
--
-- Parameters:
--   :session           uuid
--   :subscription_ids  integer[]
--
-- Index: session_pkey. No row.
update {schema}.session set unopened_sinks = :subscription_ids where id = :session
