-- Last part: writes the history. Returns the ids settled; a missing id was stale, or in the batch of one.
insert into {schema}.job_history
  (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
   subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
   arguments, headers, idempotency_key, key, tick_at, batch_size, batch)
select d.id, d.event_seq, d.event_occurred_at, now() + $4 * interval '1 microsecond', d.started_at,
  d.created_at, $3, d.subscription_id, d.attempt, d.extra_attempts, 'completed', d.origin,
  d.priority, d.tenant, d.last_error, d.output, d.arguments, d.headers, d.idempotency_key, d.key, d.tick_at,
  {schema}.count_batch(d.batch_size), d.batch
from done d
returning id
