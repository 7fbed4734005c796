-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/bulk/bulk_unfinished.sql
--   job/bulk/bulk_cancel.sql

-- Bulk action, first half: scans a batch of unfinished jobs by id and selects the matching jobs.
-- $1 above this id, $2 up to this id, $3 maximum rows to scan, $4 clock shift in microseconds;
-- filters, each null for any: $5 subscription, $6 tenant, $7 part of the error text, $8 created
-- before, $9 displayed states; $10 the new due time of a move.
-- Indexes: job_pkey and job_batches, a range of each.
with scanned as materialized (
  (select j.id, j.subscription_id, j.tenant, j.last_error, j.created_at, false as is_batched,
    case when j.state <> 'pending' or j.due_at <= now() + $4 * interval '1 microsecond'
        then j.state::text
      when j.attempt = 0 and j.last_error is null then 'scheduled'
      when (select true from "postrider".job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between now() + $4 * interval '1 microsecond' and j.due_at + interval '1 second' limit 1)
        then 'scheduled' else 'retryable' end as shown
  from "postrider".job j where j.id > $1 and j.id <= $2 and j.batch_size is null
  order by j.id limit $3)
  union all
  select m.id, j.subscription_id, case when $6 is not null then m.tenant end, null, j.created_at, true, j.state::text
  from "postrider".job j cross join "postrider".members(j.batch) m
  where j.id = any((select "postrider".next_batches('job', $1, $3))::bigint[]) and m.id > $1 and m.id <= $2
  order by id limit $3
), picked as materialized (
  select l.id, l.shown, l.is_batched from scanned l
  where ($5 is null or l.subscription_id in (select s.id from "postrider".subscription s where s.name = $5))
    and ($6 is null or l.tenant = $6)
    and ($7 is null or position(lower($7) in lower(l.last_error)) > 0)
    and ($8 is null or l.created_at < $8) and ($9 is null or l.shown = any($9))
    and ($10::timestamptz is null or true)
)
, held as materialized (
  -- Second half: cancels pending jobs and asks running jobs to stop. The state comes from the
  -- locked row, because a job may have been claimed since the statement began. Locked jobs are
  -- skipped: waiting could deadlock with a business transaction that holds one job and wants
  -- another.
  select j.id, j.state from "postrider".job j where j.id = any(array(select id from picked))
  order by j.id for no key update skip locked
), gone as (
  delete from "postrider".job j using held h
  where j.id = h.id and h.state = 'pending'
  returning j.*
), asked as (
  -- CHECKs run on the snapshot's version of the row before they run on the locked version.
  update "postrider".job j
  set cancel_requested_at = case j.state when 'running' then coalesce(j.cancel_requested_at, now()) end
  from held h
  where j.id = h.id and h.state = 'running'
  returning j.id
), called as (
  insert into "postrider".lane_call (subscription_id, lane_id, due_at)
  select distinct g.subscription_id, g.lane_id, now() + $4 * interval '1 microsecond' from gone g
  where g.lane_id is not null
), kept as (
  insert into "postrider".job_history
    (id, event_seq, event_occurred_at, finished_at, started_at, created_at, subscription_id,
     attempt, extra_attempts, attempts_before, state, origin, priority, tenant, last_error, arguments, key, tick_at)
  select g.id, g.event_seq, g.event_occurred_at, now() + $4 * interval '1 microsecond', null,
    g.created_at, g.subscription_id, g.attempt, g.extra_attempts, g.attempts_before, 'cancelled', g.origin, g.priority,
    g.tenant, coalesce(g.last_error, 'cancelled by a person'), g.arguments, g.key, g.tick_at
  from gone g
)
select max(l.id) as last_id, count(*) as looked_at,
  (select count(*) from gone) + (select count(*) from asked) as changed,
  array(select distinct lane_id from gone where lane_id is not null) as lanes,
  array(select p.id from picked p where p.id not in (select h.id from held h)) as held_by_others
from scanned l
