-- A page of jobs, newest first; first half. $1 clock shift in microseconds, $2 below this id,
-- $3 stored states, $4 due: 'now', 'later', $5 tried before, $6 subscription, $7 queue, $8 tenant,
-- all of them null for any; $9 maximum rows, $10 not below this id, or null.
-- Searches, each null for any: $11 subject or key, $12 text and $13 JSON in the arguments, $14 text in
-- the error.
-- Indexes: the primary keys of job and job_history, backwards, until the page is full; running jobs are
-- those that leases name. job_batches and job_history_batches, backwards.
with interest as materialized (
  select s.id from {schema}.subscription s
  where ($6 is null or s.name = $6) and ($7 is null or s.queue = $7)
), unfinished as (
  select j.id, j.event_seq, j.event_occurred_at, j.state, j.due_at, j.started_at,
    null::timestamptz as finished_at, j.created_at, j.subscription_id, j.attempt, j.extra_attempts,
    j.origin, j.priority, j.tenant, j.last_error, null::jsonb as output, j.cancel_requested_at,
    (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id,
    j.arguments, j.key, j.tick_at
  from {schema}.job j
  where ($2 is null or j.id < $2)
    -- Most rows may fail these conditions, so they neither cast nor compute anything per row.
    and ($3 is null or j.state = 'pending' and 'pending' = any($3) or j.state = 'running' and 'running' = any($3))
    and ($4 is null or $4 = 'later' and j.due_at > (select now() + $1 * interval '1 microsecond')
         or $4 = 'now' and j.due_at <= (select now() + $1 * interval '1 microsecond'))
    and ($5 is null or $5 = ((j.attempt > 0 or j.last_error is not null)
      and (select true from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between now() + $1 * interval '1 microsecond' and j.due_at + interval '1 second' limit 1) is null))
    and ($8 is null or j.tenant = $8)
    and (($6 is null and $7 is null) or j.subscription_id = any(array(select id from interest)))
    and ($3 is null or 'pending' = any($3) or 'running' = any($3))
    and ($10 is null or j.id >= $10) and ($3 is distinct from '{running}'::text[]
         or j.id = any(array(select unnest(l.job_ids) from {schema}.lease l)))
    and ($11 is null or $11 = case when j.event_seq is null then j.key else (
      select e.subject::text from {schema}.event e
      where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at limit 1) end)
    and ($12 is null or position(lower($12) in lower(j.arguments::text)) > 0)
    and ($13 is null or j.arguments @> $13::jsonb)
    and ($14 is null or position(lower($14) in lower(j.last_error)) > 0)
  order by j.id desc limit $9
), finished as (
  select h.id, h.event_seq, h.event_occurred_at, h.state, null::timestamptz as due_at, h.started_at,
    h.finished_at, h.created_at, h.subscription_id, h.attempt, h.extra_attempts, h.origin,
    h.priority, h.tenant, h.last_error, h.output, null::timestamptz as cancel_requested_at,
    h.session_id, h.arguments, h.key, h.tick_at
  from {schema}.job_history h
  where ($2 is null or h.id < $2)
    -- Each state by its name, so that the partitions of others are not read.
    and ($3 is null
      or h.state = 'completed' and 'completed' = any($3)
      or h.state = 'discarded' and 'discarded' = any($3)
      or h.state = 'cancelled' and 'cancelled' = any($3))
    and $4 is null and $5 is null and ($8 is null or h.tenant = $8)
    and (($6 is null and $7 is null) or h.subscription_id = any(array(select id from interest)))
    and ($10 is null or h.id >= $10)
    and ($11 is null or $11 = case when h.event_seq is null then h.key else (
      select e.subject::text from {schema}.event e
      where e.seq = h.event_seq and e.occurred_at = h.event_occurred_at limit 1) end)
    and ($12 is null or position(lower($12) in lower(h.arguments::text)) > 0)
    and ($13 is null or h.arguments @> $13::jsonb)
    and ($14 is null or position(lower($14) in lower(h.last_error)) > 0)
  order by h.id desc limit $9
), batches as not materialized (
  (select j.id, j.batch, j.state, j.due_at, j.started_at, null::timestamptz as finished_at, j.created_at,
    j.subscription_id, j.attempt, j.origin, j.priority,
    (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id
  from {schema}.job j
  where j.batch_size is not null and j.id < coalesce($2, 9223372036854775807) and j.id > coalesce($10, 0) - 1000
    and ($3 is null or $3 && '{pending,running}' and j.state::text = any($3))
    and ($5 is null or (j.attempt > 0) = $5)
  order by j.id desc)
  union all
  (select h.id, h.batch, h.state, null, h.started_at, h.finished_at, h.created_at, h.subscription_id, h.attempt,
    h.origin, h.priority, h.session_id
  from {schema}.job_history h
  where h.batch_size is not null and h.id < coalesce($2, 9223372036854775807) and h.id > coalesce($10, 0) - 1000
    and h.state = 'completed' and ($3 is null or 'completed' = any($3)) and $4 is null and $5 is null
  order by h.id desc)
), batched as (
  -- The jobs of batches but the first, which is listed above. They are due, and have no arguments or errors.
  -- Up to 1,000 of them may belong after a job of the next batch.
  select m.id, m.event_seq, m.event_occurred_at, b.state, b.due_at, b.started_at, b.finished_at, b.created_at,
    b.subscription_id, b.attempt, b.origin, b.priority, b.session_id
  from (select * from batches b
    where ($6 is null and $7 is null) or b.subscription_id = any(array(select id from interest))
    order by b.id desc) b
  cross join {schema}.members(b.batch) m
  where num_nonnulls($12, $13, $14) = 0 and $4 is distinct from 'later'
    and m.id > b.id and ($2 is null or m.id < $2) and ($10 is null or m.id >= $10)
    and ($8 is null and $11 is null or exists (select from {schema}.event_at(m.event_seq, m.event_occurred_at) e
      where ($8 is null or e.tenant = $8) and ($11 is null or e.subject = $11)))
  order by b.id desc limit $9 + 1000
), page as (
  select * from unfinished union all select * from finished
  union all
  select b.id, b.event_seq, b.event_occurred_at, b.state, b.due_at, b.started_at, b.finished_at, b.created_at,
    b.subscription_id, b.attempt, 0, b.origin, b.priority,
    coalesce((select e.tenant::text from {schema}.event_at(b.event_seq, b.event_occurred_at) e), ''),
    null, null, null, b.session_id, null, null, null
  from (select * from batched order by id desc limit $9) b
  order by id desc limit $9
)
