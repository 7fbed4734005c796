-- Takes the routing lock exclusively until the transaction ends. That blocks fan-outs, and keeps
-- others from changing types or subscriptions. Waits up to twenty seconds. The server aborts the
-- transaction if it then idles for five seconds.
--
-- Always one row.
select set_config('idle_in_transaction_session_timeout', '5s', true),
  set_config('lock_timeout', '20s', true), pg_advisory_xact_lock({routing_key})
