-- Announces a single-event fan-out to waiters and workers; a batch does so in its own transaction.
-- Commits that notify queue behind each other, so the wake lock's short timeout must not apply.
set local lock_timeout = 0;
select pg_notify({channel}, 'fanned') where pg_notification_queue_usage() < 0.5
