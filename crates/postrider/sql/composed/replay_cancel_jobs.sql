-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   replay/replay_cancel_jobs.sql
--   job/bulk/bulk_cancel.sql

-- First half, before `bulk_cancel`: a batch of the unfinished jobs of a cancelled replay.
-- $1 replay, $2 above this job id, $3 maximum jobs, $4 clock shift in microseconds. Index: job_next.
with scanned as materialized (
  select j.id from "postrider".replay r cross join lateral "postrider".replay_backlog(r) j(id)
  where r.id = $1 and r.phase = 'cancelled' and not r.is_backfill and j.id > $2
  order by j.id limit $3
), picked as (
  select id from scanned
), noted as (
  update "postrider".replay_job m set is_cancelled = true
  where m.replay_id + 0 = $1 and m.event_seq = any(array(
    select j.event_seq from "postrider".job j
    where j.id = any(array(select id from picked)) and j.state = 'pending'))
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
