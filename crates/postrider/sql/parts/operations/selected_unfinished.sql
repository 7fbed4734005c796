-- Scans a chunk of unfinished jobs by id, and picks those that match. `job_selection` declares the
-- parameters.
--
-- Gives the CTEs `scanned`, the whole chunk, and `picked (id, shown, is_batched)`. `shown` is the
-- displayed state.
--
-- Indexes: job_pkey and job_batches, a range of each.
scanned as materialized (
  {job_chunk(
    table => job,
    table_name => 'job',
    columns => j.subscription_id, j.last_error, j.created_at, {shown_state(job => j)} as shown,
    after_id => :after_id,
    up_to_id => :up_to_id,
    jobs_max => :jobs_max,
    needs_tenants => :tenant is not null)}
),

picked as materialized (
  select l.id, l.shown, l.is_batched
  from scanned l
  where {job_selection(job => l)}
)
