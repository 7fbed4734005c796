-- Notifies the other processes of a `fanout_single`, and tells whether another event is owed. The
-- other fan-outs notify in their own transaction.
--
-- All transactions that notify must wait for one lock when they commit. The statement therefore
-- turns off the short lock timeout of the leader's connection.
--
-- Parameters:
--   :payload  text    a fixed word, never data
--   :above    bigint  the watermark
--
-- Index: owed_pkey. Always one row.
-- Frequent: keeps its plan behind a pooler.
select (select min(o.seq) from {schema}.owed o where o.seq > :above) is not null as is_owed,
  set_config('lock_timeout', '0', true),
  case when pg_notification_queue_usage() < 0.5 then pg_notify({channel}, :payload) end
