-- Acquires the wake lock, which is granted once every silent writer has finished. New writers
-- notify during the wait, so the wait is short: one long transaction must not make all writers
-- notify.
--
-- First reports whether the server is read-only, in which case the lock is useless. Finally
-- notifies the workers, because all silently enqueued jobs are now visible. That commit may queue
-- behind other notifiers and must not time out, or the lock would stay held.
show transaction_read_only; set lock_timeout = '25ms'; select pg_advisory_lock({bell_key});
set local lock_timeout = 0;
select pg_notify({channel}, 'due') where pg_notification_queue_usage() < 0.5
  and exists (select from {schema}.subscription s where s.source = 'enqueue' and s.deleted_at is null)
