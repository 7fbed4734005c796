-- Stores jobs whose filter raised an error as discarded, so that an operator sees why and can retry
-- them. They never were in `job`.
--
-- Takes a FROM clause, and an expression over it for each column:
--   {source}  the text after `from`, with its conditions
--   {id}
--   {subscription_id}
--   {origin}
--   {priority}
--   {tenant}
--   {event_seq}
--   {event_occurred_at}
--   {key} = null
--   {at}      the time of the failure
--   {error}   the result of `filter_verdict`
--
-- Gives an insert, to which `returning` may be added.
insert into {schema}.job_history (
  id, subscription_id, origin, priority, tenant, event_seq, event_occurred_at, key,
  created_at, finished_at, state, attempt, extra_attempts, ended_because, last_error)
select {id}, {subscription_id}, {origin}, {priority}, {tenant}, {event_seq}, {event_occurred_at},
  {key}, {at}, {at}, 'discarded', 0, 0, 'failed', {error}
from {source}
