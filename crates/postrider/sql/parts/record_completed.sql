-- Writes completed jobs to the history.
--
-- Takes:
--   {jobs}     a table with the rows that `delete_completed` gives, and the `output` of each
--   {session}  the session that ran them
--
-- Gives an insert, to which `returning` may be added.
insert into {schema}.job_history (
  id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
  subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
  arguments, headers, idempotency_key, key, tick_at, batch_size, batch)
select d.id, d.event_seq, d.event_occurred_at, {now}, d.started_at, d.created_at, {session},
  d.subscription_id, d.attempt, d.extra_attempts, 'completed', d.origin, d.priority, d.tenant,
  d.last_error, d.output, d.arguments, d.headers, d.idempotency_key, d.key, d.tick_at,
  {schema}.count_batch(d.batch_size), d.batch
from {jobs} d
