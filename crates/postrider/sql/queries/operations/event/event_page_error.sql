-- Lists a page of the events whose fan-out, unfinished job or discarded job has a given error,
-- newest first. The part `event_page` declares the other filters.
--
-- Parameters:
--   :error     text    text that the error must contain, in any case
--   :scan_max  bigint  the maximum number of rows to scan in each table, or null for all
--
-- Indexes: the primary keys of fanout_failure, job and job_discarded, and job_attempt_of_job, all
-- backwards; event_is_one.
with
-- The newest errors of fan-outs and jobs.
failed as (
  (
    select x.seq, x.occurred_at, x.last_error
    from {schema}.fanout_failure x
    order by x.seq desc limit :scan_max
  )

  union all

  (
    select h.event_seq, h.event_occurred_at, h.last_error
    from {schema}.job_history h
    where h.state = 'discarded'
    order by h.id desc limit :scan_max
  )

  union all

  (
    select j.event_seq, j.event_occurred_at, j.last_error
    from {schema}.job j
    order by j.id desc limit :scan_max
  )

  union all

  -- Finds jobs through their attempts too, because those that failed are often the oldest of a
  -- large backlog, which the scan above does not reach.
  select j.event_seq, j.event_occurred_at, j.last_error
  from {schema}.job j
  where :scan_max is not null
    and j.id = any(
      array(select a.job_id from {schema}.job_attempt a order by a.job_id desc limit :scan_max)
    )
),

-- One matching error for each event.
matching as (
  select distinct on (m.seq) m.*
  from failed m
  where position(lower(:error) in lower(m.last_error)) > 0
  order by m.seq desc
),

listed as (
  select m.seq, m.occurred_at, m.last_error, e.*
  from matching m
  cross join lateral (
    select e.id, e.tenant, e.type, e.subject, e.key, f.fanned_out_at, x.attempts,
      case
        when f.seq is not null then 'fanned_out'
        when x.poisoned_at is not null then 'poisoned'
        else 'failing'
      end as state
    from {schema}.event e
    left join {schema}.fanout f on f.seq = m.seq and f.occurred_at = m.occurred_at
    left join {schema}.fanout_failure x on x.seq = m.seq
    where e.seq = m.seq and e.occurred_at = m.occurred_at
    limit 1
  ) e
)

{event_page(events => listed)}
