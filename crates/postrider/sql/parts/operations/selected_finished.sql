-- Scans a chunk of finished jobs by id, and picks those that match. `job_selection` declares the
-- parameters.
--
-- Gives the CTEs `scanned`, the whole chunk, and `picked (id, shown, is_batched)`. `shown` is the
-- displayed state.
--
-- Indexes: the primary key of job_history and job_history_batches, a range in each partition.
scanned as materialized (
  {job_chunk(
    table => job_history,
    table_name => 'job_history',
    columns => j.subscription_id, j.last_error, j.created_at, j.state::text as shown,
    after_id => :after_id,
    up_to_id => :up_to_id,
    jobs_max => :jobs_max,
    needs_tenants => :tenant is not null,
    needs_batches => :states is null or 'completed' = any(:states))}
),

picked as materialized (
  select l.id, l.shown, l.is_batched
  from scanned l
  where {job_selection(job => l)}
)
