-- Lists the next jobs of `job` or `job_history` in the order of their ids, with a row for each job
-- of a batch.
--
-- Takes:
--   {table}                           job or job_history
--   {table_name}                      the same, in quotes
--   {columns}                         further columns, over the job's row `j`
--   {after_id}                        the chunk starts after this job
--   {up_to_id} = 9223372036854775807  the last job to list
--   {jobs_max}                        the most jobs to list
--   {needs_tenants} = true            if false, `tenant` may be null, which saves reading events
--   {needs_batches} = true            if false, the jobs of batches are left out
--
-- Gives a query with `id`, `event_seq`, `event_occurred_at`, `tenant`, `is_batched` and `columns`.
--
-- Indexes: the table's primary key and its index of batches, a range of each.

-- The jobs that have rows of their own.
(select j.id, j.event_seq, j.event_occurred_at, j.tenant, false as is_batched,
   {columns}
 from {schema}.{table} j
 where j.id > {after_id} and j.id <= {up_to_id} and j.batch_size is null
 order by j.id
 limit {jobs_max})

union all

-- The jobs of the next batches. A batch's row has the tenant of its first job.
select m.id, m.event_seq, m.event_occurred_at,
  case when m.id = j.id then j.tenant when {needs_tenants} then m.tenant end,
  true,
  {columns}
from {schema}.{table} j
cross join {schema}.members(j.batch) m
where ({needs_batches})
  and j.id = any((select {schema}.next_batches({table_name}, {after_id}, {jobs_max}))::bigint[])
  and m.id > {after_id}
  and m.id <= {up_to_id}

order by id
limit {jobs_max}
