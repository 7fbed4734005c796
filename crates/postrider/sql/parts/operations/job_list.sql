-- Finds a page of the jobs that match `job_filter`, newest first. That part declares the
-- parameters. The conditions beside it only skip the rows that cannot match without reading them.
--
-- Gives the CTE `page`, with the columns of `find_job`, and its helpers `unfinished`, `finished`,
-- `batches` and `batched`.
--
-- Indexes: the primary keys of job and job_history, backwards, until the page is full; running jobs
-- are those that leases name. job_batches and job_history_batches, backwards.

-- The newest matching rows of `job`. A batch's row stands for its first job here.
unfinished as (
  select j.id, j.event_seq, j.event_occurred_at, j.tenant,
    {shown_columns}
  from {unfinished_rows} j
  where (:states is null or :states && '{pending,running}')
    and (:states is distinct from '{running}'::text[]
      or j.id = any(array(select unnest(l.job_ids) from {schema}.lease l)))
    and {job_filter(job => j)}
  order by j.id desc
  limit :rows_max
),

-- The same for `job_history`.
finished as (
  select h.id, h.event_seq, h.event_occurred_at, h.tenant,
    {shown_columns}
  from {finished_rows} h
  where :due is null
    and :was_tried is null
    and {job_filter(job => h)}
  order by h.id desc
  limit :rows_max
),

-- The batches that may contain jobs of the page. A batch's row has the id of its first job, and its
-- other ids are less than 1,000 above that.
batches as not materialized (
  (select j.id, j.batch,
     {shown_columns}
   from {unfinished_rows} j
   where j.batch_size is not null
     and j.id < coalesce(:before_id, 9223372036854775807)
     and j.id > coalesce(:down_to_id, 0) - 1000
     and (:states is null or :states && '{pending,running}')
     and (:was_tried is null or (j.attempt > 0) = :was_tried)
   order by j.id desc)
  union all
  (select h.id, h.batch,
     {shown_columns}
   from {finished_rows} h
   where h.batch_size is not null
     and h.id < coalesce(:before_id, 9223372036854775807)
     and h.id > coalesce(:down_to_id, 0) - 1000
     and h.state = 'completed'
     and (:states is null or 'completed' = any(:states))
     and :due is null
     and :was_tried is null
   order by h.id desc)
),

-- The matching jobs of those batches, except for the first job of each, which the CTEs above have.
-- Jobs in batches are due, and have no arguments or errors. `tenant` is left for `page`, because it
-- costs a look-up of the event.
--
-- The jobs come in the order of their batches, whose ranges of ids may overlap. So up to 1,000 jobs
-- may come before a newer job of the next batch. The limit is that much larger, so that it cuts off
-- no job that belongs on the page.
batched as (
  select j.id, j.event_seq, j.event_occurred_at,
    {shown_columns}
  from (
    select m.*, b.id as row_id,
      {shown_columns}
    from (select * from batches order by id desc) b
    cross join {schema}.members(b.batch) m) j
  where j.id > j.row_id
    and :due is distinct from 'later'
    and num_nonnulls(:arguments_text, :arguments_json, :error, :reasons) = 0
    and {job_filter(job => j)}
  order by j.row_id desc
  limit :rows_max + 1000
),

-- The newest jobs of all three sources.
page as (
  select *
  from unfinished
  union all
  select *
  from finished
  union all
  select b.id, b.event_seq, b.event_occurred_at,
    coalesce(
      (select e.tenant::text from {schema}.event_at(b.event_seq, b.event_occurred_at) e), ''),
    {shown_columns}
  from (select * from batched order by id desc limit :rows_max) b
  order by id desc
  limit :rows_max
)
