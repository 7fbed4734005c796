-- Takes the routing lock in share mode until the transaction ends. Changes of types and
-- subscriptions hold it exclusively, so a fan-out sees all of a change or none. The setting
-- `postrider.routing` shows the fan-out that the lock is held. The server aborts the transaction
-- after five idle seconds, so a frozen process keeps neither the lock nor its claimed events.
--
-- A chunk of fan-outs need not commit synchronously. If a server crash undoes it, the events are
-- owed again, and none of their jobs has run, because a claim commits synchronously and later in
-- the WAL.
--
-- Parameters:
--   :is_durable  boolean  whether to commit synchronously
--
-- Always one row.
select set_config('idle_in_transaction_session_timeout', '5s', true),
  case when not :is_durable then set_config('synchronous_commit', 'off', true) end,
  set_config('postrider.routing', 'shared', true), pg_advisory_xact_lock_shared({routing_key})
