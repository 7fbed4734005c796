-- Notifies the other processes that `fanout_single` has fanned out an event, and tells whether
-- another event is owed. The other fan-outs notify in their own transaction.
--
-- It runs on the connection of the *leader*, which is the relay that writers wake. That connection
-- has a short lock timeout. The statement turns it off, because a transaction that notifies must
-- wait for a server-wide lock when it commits.
--
-- Nothing is sent once the notification queue is half full, because a full one fails the commit.
--
-- Parameters:
--   :payload  text    a fixed word, never data
--   :above    bigint  the scan for an owed event starts after this seq
--
-- Index: owed_pkey. Always one row.
-- Frequent: keeps its plan behind a pooler.
select (select min(o.seq) from {schema}.owed o where o.seq > :above) is not null as is_owed,
  set_config('lock_timeout', '0', true),
  case when pg_notification_queue_usage() < 0.5 then pg_notify({channel}, :payload) end
