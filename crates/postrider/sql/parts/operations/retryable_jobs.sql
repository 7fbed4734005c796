-- Finds the finished jobs that a bulk retry takes. They are discarded or cancelled, are neither
-- erased nor moved, and still have their event and subscription. A job for which `is_left_out` is
-- true is taken only if the operator has named it.
--
-- Takes:
--   {jobs}      a table with the `id` of each job to check
--   {error}     the text that the retry searches for, or null
--   {is_by_id}  whether the operator has named these jobs
--
-- Gives a query with the column `id`.
select h.id
from {schema}.job_history h
join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
where h.id = any(array(select id from {jobs}))
  and h.state in ('discarded', 'cancelled')
  and {reason_of(job => h)} not in ('erased', 'moved')
  and ({is_by_id} or not {is_left_out(job => h, error => {error})})
  and (h.event_seq is null
    or exists (select from {schema}.event_at(h.event_seq, h.event_occurred_at) e))
