-- Acquires the wake lock, which is granted once every silent writer has finished. Then notifies the
-- workers, because all silently enqueued jobs are now visible. That commit may queue behind other
-- notifiers and must not time out, or the lock would stay held.
--
-- One row: whether the server is read-only, in which case the lock is useless.
with locked as materialized (
  select pg_advisory_xact_lock({bell_key})
)

select current_setting('transaction_read_only')::boolean as is_read_only,
  set_config('lock_timeout', '0', true),
  (
    select pg_notify({channel}, 'due')
    from {schema}.subscription s
    where s.source = 'enqueue' and s.deleted_at is null and pg_notification_queue_usage() < 0.5
    limit 1),
  -- The session takes the lock only now. A timeout can strike just after a lock is granted, and a
  -- session's lock would outlive that error.
  pg_advisory_lock({bell_key})
from locked
