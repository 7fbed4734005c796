-- Copies the result of each periodic job's latest job, before retention removes it.
--
-- Scans periodic, which is small. Index: job_history's primary key, one probe per row.
update {schema}.periodic p
set last_state = h.state, last_finished_at = h.finished_at, last_error = h.last_error
from {schema}.periodic q
cross join lateral (
  select h.state, h.finished_at, h.last_error
  from {schema}.job_history h
  where h.id = q.last_job_id
  limit 1) h
where p.id = q.id
  and q.last_state is null
  and q.last_job_id is not null
  -- `q` is the row in the snapshot. `p`, the same row, may have got a newer job while the update
  -- waited for its lock, and must not get the result of the older one.
  and p.last_state is null
  and p.last_job_id = q.last_job_id
