-- Finds the finished jobs that can be retried: discarded or cancelled, not erased or moved, and
-- with their event and subscription still present.
--
-- Takes:
--   {jobs}  a table with the `id` of each job to check
--
-- Gives a query with the column `id`.
select h.id
from {schema}.job_history h
join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
where h.id = any(array(select id from {jobs}))
  and h.state in ('discarded', 'cancelled')
  and h.last_error is distinct from '[erased]'
  and (h.state = 'cancelled' and h.last_error ~ '^moved to [^ ]+:[0-9]+$') is not true
  and (h.event_seq is null
    or exists (select from {schema}.event_at(h.event_seq, h.event_occurred_at) e))
