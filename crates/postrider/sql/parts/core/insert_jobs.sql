-- Inserts new jobs, but does not wake their lanes. A claim finds a job in a lane only after a
-- wake-up, so prefer `add_jobs`, which does both. Use this part for jobs that cannot have a lane,
-- or include `wake_lanes` yourself where that is cheaper, as the fan-outs and `enqueue` do.
--
-- Takes a FROM clause, and an expression over it for each column of `job`:
--   {source}  the text after `from`, with its conditions
--   {id} = nextval('{schema_in_literal}.job_id_seq')
--   {subscription_id}
--   {origin}
--   {priority}
--   {tenant}
--   {created_at}
--   {due_at} = {created_at}
--   {event_seq} = null
--   {event_occurred_at} = null
--   {arguments} = null
--   {headers} = null
--   {idempotency_key} = null
--   {key} = null
--   {tick_at} = null
--   {lane_id} = null
--   {place} = null
--   {state} = 'pending'
--   {lease_token} = null
--   {started_at} = null
--   {attempt} = 0
--   {extra_attempts} = 0
--   {last_error} = null
--   {batch_size} = null
--   {batch} = null
--   {key_lanes} = null
--
-- Gives an insert, to which `returning` may be added.
insert into {schema}.job (
  id, subscription_id, origin, priority, tenant, created_at, due_at,
  event_seq, event_occurred_at, arguments, headers, idempotency_key, key, tick_at,
  lane_id, place, state, lease_token, started_at,
  attempt, extra_attempts, last_error, batch_size, batch, key_lanes)
select {id}, {subscription_id}, {origin}, {priority}, {tenant}, {created_at}, {due_at},
  {event_seq}, {event_occurred_at}, {arguments}, {headers}, {idempotency_key}, {key}, {tick_at},
  {lane_id}, {place}, {state}, {lease_token}, {started_at},
  {attempt}, {extra_attempts}, {last_error}, {batch_size}, {batch}, {key_lanes}
from {source}
