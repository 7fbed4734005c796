-- Finds a page of the jobs that match a filter, newest first. Each condition that is null matches
-- any job.
--
-- Parameters:
--   :before_id       bigint   only jobs below this id
--   :states          text[]   stored states
--   :due             text     'now' or 'later'
--   :was_tried       boolean  whether the job has failed before and no step has suspended it
--   :subscription    text
--   :queue           text
--   :tenant          text
--   :rows_max        bigint   the size of the page; never null
--   :down_to_id      bigint   only jobs from this id on; see `job_scan_bound`
--   :subject         text     the subject of a delivery's event, or the key of an enqueued job
--   :arguments_text  text     text in the arguments, ignoring case
--   :arguments_json  text     JSON that the arguments contain
--   :error           text     text in the error, ignoring case
--
-- Gives the CTE `page`, which `job_summaries` can read, and its helpers `interest`, `unfinished`,
-- `finished`, `batches` and `batched`.
--
-- Indexes: the primary keys of job and job_history, backwards, until the page is full; running jobs
-- are those that leases name. job_batches and job_history_batches, backwards.

-- The subscriptions that the filter names.
interest as materialized (
  select s.id
  from {schema}.subscription s
  where (:subscription is null or s.name = :subscription)
    and (:queue is null or s.queue = :queue)
),

-- The newest matching rows of `job`.
unfinished as (
  select j.id, j.event_seq, j.event_occurred_at, j.state, j.due_at, j.started_at,
    null::timestamptz as finished_at, j.created_at, j.subscription_id, j.attempt, j.extra_attempts,
    j.origin, j.priority, j.tenant, j.last_error, null::jsonb as output, j.cancel_requested_at,
    (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id,
    j.arguments, j.key, j.tick_at
  from {schema}.job j
  where (:before_id is null or j.id < :before_id)
    -- The conditions on state and due time neither cast nor compute anything per row, because most
    -- rows may fail them.
    and (:states is null
      or j.state = 'pending' and 'pending' = any(:states)
      or j.state = 'running' and 'running' = any(:states))
    and (:due is null
      or :due = 'later' and j.due_at > (select {now})
      or :due = 'now' and j.due_at <= (select {now}))
    and (:was_tried is null
      or :was_tried = ((j.attempt > 0 or j.last_error is not null)
        and (
          select true
          from {schema}.job_step x
          where x.job_id = j.id
            and x.finished_at is null
            and x.due_at between {now} and j.due_at + interval '1 second'
          limit 1) is null))
    and (:tenant is null or j.tenant = :tenant)
    and ((:subscription is null and :queue is null)
      or j.subscription_id = any(array(select id from interest)))
    and (:states is null or 'pending' = any(:states) or 'running' = any(:states))
    and (:down_to_id is null or j.id >= :down_to_id)
    and (:states is distinct from '{running}'::text[]
      or j.id = any(array(select unnest(l.job_ids) from {schema}.lease l)))
    and (:subject is null
      or :subject = case
        when j.event_seq is null then j.key
        else (
          select e.subject::text
          from {schema}.event e
          where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at
          limit 1)
      end)
    and (:arguments_text is null
      or position(lower(:arguments_text) in lower(j.arguments::text)) > 0)
    and (:arguments_json is null or j.arguments @> :arguments_json::jsonb)
    and (:error is null or position(lower(:error) in lower(j.last_error)) > 0)
  order by j.id desc
  limit :rows_max
),

-- The newest matching rows of `job_history`.
finished as (
  select h.id, h.event_seq, h.event_occurred_at, h.state, null::timestamptz as due_at, h.started_at,
    h.finished_at, h.created_at, h.subscription_id, h.attempt, h.extra_attempts, h.origin,
    h.priority, h.tenant, h.last_error, h.output, null::timestamptz as cancel_requested_at,
    h.session_id, h.arguments, h.key, h.tick_at
  from {schema}.job_history h
  where (:before_id is null or h.id < :before_id)
    -- Names each state, so that the partitions of the other states are not read.
    and (:states is null
      or h.state = 'completed' and 'completed' = any(:states)
      or h.state = 'discarded' and 'discarded' = any(:states)
      or h.state = 'cancelled' and 'cancelled' = any(:states))
    and :due is null
    and :was_tried is null
    and (:tenant is null or h.tenant = :tenant)
    and ((:subscription is null and :queue is null)
      or h.subscription_id = any(array(select id from interest)))
    and (:down_to_id is null or h.id >= :down_to_id)
    and (:subject is null
      or :subject = case
        when h.event_seq is null then h.key
        else (
          select e.subject::text
          from {schema}.event e
          where e.seq = h.event_seq and e.occurred_at = h.event_occurred_at
          limit 1)
      end)
    and (:arguments_text is null
      or position(lower(:arguments_text) in lower(h.arguments::text)) > 0)
    and (:arguments_json is null or h.arguments @> :arguments_json::jsonb)
    and (:error is null or position(lower(:error) in lower(h.last_error)) > 0)
  order by h.id desc
  limit :rows_max
),

-- The batches that may contain jobs of the page. A batch's row has the id of its first job, and its
-- other ids are less than 1,000 above that.
batches as not materialized (
  (select j.id, j.batch, j.state, j.due_at, j.started_at, null::timestamptz as finished_at,
     j.created_at, j.subscription_id, j.attempt, j.origin, j.priority,
     (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id
   from {schema}.job j
   where j.batch_size is not null
     and j.id < coalesce(:before_id, 9223372036854775807)
     and j.id > coalesce(:down_to_id, 0) - 1000
     and (:states is null or :states && '{pending,running}' and j.state::text = any(:states))
     and (:was_tried is null or (j.attempt > 0) = :was_tried)
   order by j.id desc)
  union all
  (select h.id, h.batch, h.state, null, h.started_at, h.finished_at, h.created_at,
     h.subscription_id, h.attempt, h.origin, h.priority, h.session_id
   from {schema}.job_history h
   where h.batch_size is not null
     and h.id < coalesce(:before_id, 9223372036854775807)
     and h.id > coalesce(:down_to_id, 0) - 1000
     and h.state = 'completed'
     and (:states is null or 'completed' = any(:states))
     and :due is null
     and :was_tried is null
   order by h.id desc)
),

-- The jobs of those batches but the first, which is listed above. They are due, and have no
-- arguments or errors. The limit is 1,000 larger, because up to that many may belong after a job of
-- the next batch.
batched as (
  select m.id, m.event_seq, m.event_occurred_at, b.state, b.due_at, b.started_at, b.finished_at,
    b.created_at, b.subscription_id, b.attempt, b.origin, b.priority, b.session_id
  from (
    select *
    from batches b
    where (:subscription is null and :queue is null)
      or b.subscription_id = any(array(select id from interest))
    order by b.id desc) b
  cross join {schema}.members(b.batch) m
  where num_nonnulls(:arguments_text, :arguments_json, :error) = 0
    and :due is distinct from 'later'
    and m.id > b.id
    and (:before_id is null or m.id < :before_id)
    and (:down_to_id is null or m.id >= :down_to_id)
    and (:tenant is null and :subject is null
      or exists (
        select from {schema}.event_at(m.event_seq, m.event_occurred_at) e
        where (:tenant is null or e.tenant = :tenant)
          and (:subject is null or e.subject = :subject)))
  order by b.id desc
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
  select b.id, b.event_seq, b.event_occurred_at, b.state, b.due_at, b.started_at, b.finished_at,
    b.created_at, b.subscription_id, b.attempt, 0, b.origin, b.priority,
    coalesce(
      (select e.tenant::text from {schema}.event_at(b.event_seq, b.event_occurred_at) e), ''),
    null, null, null, b.session_id, null, null, null
  from (select * from batched order by id desc limit :rows_max) b
  order by id desc
  limit :rows_max
)
