-- Scans a chunk of finished jobs by id, and picks those that match. `job_selection` declares the
-- parameters.
--
-- Gives the CTEs `scanned`, the whole chunk, and `picked (id, shown, is_batched)`. `shown` is the
-- displayed state.
--
-- Indexes: the primary key of job_history and job_history_batches, a range in each partition.
scanned as materialized (
  (select h.id, h.subscription_id, h.tenant, h.last_error, h.created_at, false as is_batched,
     h.state::text as shown
   from {schema}.job_history h
   where h.id > :after_id
     and h.id <= :up_to_id
     and h.batch_size is null
   order by h.id
   limit :jobs_max)
  union all
  -- The jobs of batches, which are all completed. Their tenants are read only if the filter needs
  -- them.
  select m.id, h.subscription_id, case when :tenant is not null then m.tenant end, null,
    h.created_at, true, 'completed'
  from {schema}.job_history h
  cross join {schema}.members(h.batch) m
  where (:states is null or 'completed' = any(:states))
    and m.id > :after_id
    and m.id <= :up_to_id
    and h.id = any((select {schema}.next_batches('job_history', :after_id, :jobs_max))::bigint[])
  order by id
  limit :jobs_max
),

picked as materialized (
  select l.id, l.shown, l.is_batched
  from scanned l
  where {job_selection(job => l)}
)
