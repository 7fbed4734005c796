-- Retries a discarded or cancelled job, as `retry_jobs` describes. Returns its lane, which
-- `lanes_free` may now unblock. The caller holds the routing lock in share mode.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job_history and event.
--
-- No row: the job is erased, moved or in another state, its event is gone, or its subscription is
-- deleted.
--
-- `retry_jobs` calls the job `h` and its subscription `s`, and gives `retried`. The subquery is
-- false for an erased event, and null for one that is gone.
with {retry_jobs(
  which => h.id = :id
    and s.deleted_at is null
    and {reason_of(job => h)} not in ('erased', 'moved')
    and (h.event_seq is null
      or (
        select e.headers -> 'postrider-erased' is null
        from {schema}.event_at(h.event_seq, h.event_occurred_at) e)))}

select lane_id
from retried
