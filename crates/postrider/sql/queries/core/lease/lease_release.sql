-- Deletes those of the leases that have no job left, and returns their tokens. Runs after settles
-- and after the rescue.
--
-- Parameters:
--   :tokens  bigint[]  the leases
--
-- Indexes: lease_pkey, and job_pkey with one probe per job. No row for a lease that still has a
-- job.
-- Frequent: keeps its plan behind a pooler.
delete from {schema}.lease l
-- The subquery hides the array's length, or each short array would be planned anew.
where l.token = any((select :tokens)::bigint[])
  and not exists (
    select from unnest(l.job_ids) h(id)
    -- The limit keeps the planner from reading all of `job` while it has no statistics.
    cross join lateral (select j.lease_token from {schema}.job j where j.id = h.id limit 1) j
    where j.lease_token = l.token)
returning l.token
