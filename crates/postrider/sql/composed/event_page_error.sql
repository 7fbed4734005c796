-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   event/event_list_error.sql
--   event/event_page.sql

-- A page of events, newest first; first half: those whose fan-out, unfinished job or discarded job
-- has an error that contains $10. $11 maximum rows to scan in each table, or null for all.
-- Indexes: the primary keys of fanout_failure, job and job_discarded and job_attempt_of_job, all
-- backwards; event_is_one.
with failed as (
  (select x.seq, x.occurred_at, x.last_error from "postrider".fanout_failure x order by x.seq desc limit $11)
  union all
  (select h.event_seq, h.event_occurred_at, h.last_error from "postrider".job_history h
  where h.state = 'discarded' order by h.id desc limit $11)
  union all
  (select j.event_seq, j.event_occurred_at, j.last_error from "postrider".job j order by j.id desc limit $11)
  union all
  -- The jobs that failed are often the oldest of a large backlog.
  select j.event_seq, j.event_occurred_at, j.last_error from "postrider".job j
  where $11 is not null
    and j.id = any(array(select a.job_id from "postrider".job_attempt a order by a.job_id desc limit $11))
), matching as (
  select distinct on (m.seq) m.* from failed m
  where position(lower($10) in lower(m.last_error)) > 0
  order by m.seq desc
), listed as (
  select m.seq, m.occurred_at, m.last_error, e.*
  from matching m cross join lateral (
    select e.id, e.tenant, e.type, e.subject, e.key, f.fanned_out_at, x.attempts,
      case when f.seq is not null then 'fanned_out'
           when x.poisoned_at is not null then 'poisoned' else 'failing' end as state
    from "postrider".event e
    left join "postrider".fanout f on f.seq = m.seq and f.occurred_at = m.occurred_at
    left join "postrider".fanout_failure x on x.seq = m.seq
    where e.seq = m.seq and e.occurred_at = m.occurred_at limit 1) e
)
-- A page of events, second half: the filters. $1 below this seq, $2 regular expression over the
-- type, $3 tenant, $4 subject, $5 state, $6 not before, all null for any; $7 maximum rows; $8 not
-- below this seq and $9 key, null for any.
select l.* from listed l
where ($1 is null or l.seq < $1) and ($2 is null or l.type ~ $2) and ($3 is null or l.tenant = $3)
  and ($4 is null or l.subject = $4) and ($5 is null or l.state = $5)
  and ($6 is null or l.occurred_at >= $6) and ($8 is null or l.seq >= $8)
  and ($9 is null or l.key = $9)
order by l.seq desc
limit $7
