-- Reads some of the jobs that `rehearsal_plain_jobs` has listed, with their whole payloads.
--
-- Parameters:
--   :ids      bigint[]       the jobs; the other arrays are parallel
--   :row_ids  bigint[]       of their rows in `job`, which the jobs of a batch share
--   :seqs     bigint[]       of their events
--   :times    timestamptz[]  of their events
--
-- Indexes: job_pkey, event_is_one of the day's partition. A job that has ended has no row.
select m.id as own_id,
  {lease_job_columns(job => j, event => e, subscription => s, with_large => true)}
from unnest(:ids, :row_ids, :seqs, :times) m(id, row_id, seq, occurred_at)
cross join lateral (select * from {schema}.job j where j.id = m.row_id limit 1) j
left join {schema}.event_at(m.seq, m.occurred_at) e on true
cross join lateral (select * from {schema}.subscription s where s.id = j.subscription_id limit 1) s
