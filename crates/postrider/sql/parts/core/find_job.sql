-- Finds a job by its id, whether it is finished or not, and whether it has its own row or is in a
-- batch. Both tables are read in one snapshot, so a job that is moving between them is found too.
-- The planner drops the columns that the caller does not read.
--
-- Takes:
--   {id}  the job
--
-- Gives a subquery with `id`, `event_seq`, `event_occurred_at`, `tenant` and `shown_columns`. It
-- has no row if the job does not exist or is past its retention.
--
-- Indexes: job_batches, job_history_batches, and the primary keys of job and job_history.
(select {id} as id, own.event_seq, own.event_occurred_at,
   -- The jobs of a batch may differ in their tenant, so there it comes from the job's event.
   case
     when stored.batch_size is null then stored.tenant
     else coalesce(
       (select e.tenant::text from {schema}.event_at(own.event_seq, own.event_occurred_at) e), '')
   end as tenant,
   {shown_columns}
 -- The id of the row that stores the job: its own, or that of its batch.
 from {schema}.row_of({id}) home(row_id)
 cross join lateral (
   select *
   from (
     select id, event_seq, event_occurred_at, tenant, batch_size, batch,
       {shown_columns}
     from {unfinished_rows} unfinished
     union all
     select id, event_seq, event_occurred_at, tenant, batch_size, batch,
       {shown_columns}
     from {finished_rows} finished) both_tables
   where both_tables.id = home.row_id
   limit 1) stored
 -- The job's position in its batch, and its own event. Without a batch, the position is null.
 cross join lateral (select array_position((stored.batch).ids, {id}) as nth) member
 cross join lateral (
   select coalesce((stored.batch).seqs[member.nth], stored.event_seq) as event_seq,
     coalesce((stored.batch).times[member.nth], stored.event_occurred_at) as event_occurred_at) own)
