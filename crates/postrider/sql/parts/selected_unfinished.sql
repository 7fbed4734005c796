-- Scans a chunk of unfinished jobs by id, and picks those that match. `job_selection` declares the
-- parameters.
--
-- Gives the CTEs `scanned`, the whole chunk, and `picked (id, shown, is_batched)`. `shown` is the
-- displayed state.
--
-- Indexes: job_pkey and job_batches, a range of each.
scanned as materialized (
  (select j.id, j.subscription_id, j.tenant, j.last_error, j.created_at, false as is_batched,
     case
       when j.state <> 'pending' or j.due_at <= {now} then j.state::text
       when j.attempt = 0 and j.last_error is null then 'scheduled'
       when (
         select true
         from {schema}.job_step x
         where x.job_id = j.id
           and x.finished_at is null
           and x.due_at between {now} and j.due_at + interval '1 second'
         limit 1)
         then 'scheduled'
       else 'retryable'
     end as shown
   from {schema}.job j
   where j.id > :after_id
     and j.id <= :up_to_id
     and j.batch_size is null
   order by j.id
   limit :jobs_max)
  union all
  -- The jobs of batches. Their tenants are read only if the filter needs them.
  select m.id, j.subscription_id, case when :tenant is not null then m.tenant end, null,
    j.created_at, true, j.state::text
  from {schema}.job j
  cross join {schema}.members(j.batch) m
  where j.id = any((select {schema}.next_batches('job', :after_id, :jobs_max))::bigint[])
    and m.id > :after_id
    and m.id <= :up_to_id
  order by id
  limit :jobs_max
),

picked as materialized (
  select l.id, l.shown, l.is_batched
  from scanned l
  where {job_selection(job => l)}
)
