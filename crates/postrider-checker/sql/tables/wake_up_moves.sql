-- While jobs wait, engines compare new events and new waits with each other in time.
select null::bigint, null::bigint, case when p.since < {deadline} then
  format('wake-ups are %s behind; check that an engine of this version runs', date_trunc('second', now() - p.since)) end
from (select least((select min(created_at) from {schema}.wait_feed), (select min(due_at) from {schema}.wait_call))) p(since)
where exists (select from {schema}.job_step w join {schema}.job j on j.id = w.job_id
  where w.finished_at is null and w.subject_hash is not null)
