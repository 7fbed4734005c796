-- Replays, newest first.
--
-- Parameters:
--   :id               bigint   null for any
--   :subscription     text     null for any
--   :below_id         bigint   null for any
--   :only_unfinished  boolean
--   :rows_max         bigint
--
-- `remaining_ms` extrapolates from the jobs that were done since `measured_since`. `waits_for` says
-- why a running replay does not advance, or is null:
--   retry   its last chunk has failed
--   engine  its next chunk is ten seconds overdue, or no live engine runs a relay
--   fanout  it is a backfill that has reached its last event, and waits for the fan-out
--   keys    some of its jobs are in lanes that are held, or whose first job is not due
--   jobs    it has unfinished jobs
--
-- Indexes: replay_pkey, or replay_unfinished. No row: none matches.
select r.id, s.name as subscription, r.is_backfill, r.since, r.since_seq, r.until, r.globs, r.key,
  r.tenant, r.missed_only, r.rate, r.backlog_max, r.events, r.jobs, r.jobs - r.backlog as done,
  r.created_at, r.advanced_at, r.finished_at, r.last_error,
  case
    when r.finished_at is not null then r.phase
    when s.deleted_at is not null then 'cancelled'
    when r.paused_at is not null then 'paused'
    when r.phase = 'counting' then r.phase
    else 'running'
  end as state,
  derived.skipped,
  case
    when derived.is_running and r.advanced_at > moment.at - interval '1 minute'
      -- The time so far, times the jobs that are left, divided by the jobs done in that time.
      -- `measured_after` is the number of jobs that were done before it.
      then (
        extract(epoch from moment.at - r.measured_since) * 1000
          * greatest(0, r.events - derived.skipped - r.jobs + r.backlog)
          / nullif(r.jobs - r.backlog - r.measured_after, 0))::bigint
  end as remaining_ms,
  case
    when not derived.is_running then null
    when r.last_error is not null then 'retry'
    when r.due_at < moment.at - interval '10 seconds'
      or not exists (
        select from {schema}.session o
        where o.ended_at is null and o.expires_at > now() and o.runs_relay)
      then 'engine'
    when r.advanced_at > moment.at - interval '5 seconds' then null
    when r.is_backfill and r.after_seq >= r.last_seq then 'fanout'
    when r.stuck > 0 then 'keys'
    when r.backlog > 0 then 'jobs'
  end as waits_for
from {schema}.replay r
join {schema}.subscription s on s.id = r.subscription_id
cross join (select {now} as at) moment
cross join lateral (
  select num_nonnulls(r.finished_at, r.paused_at, s.deleted_at) = 0 as is_running,
    -- The events that were counted, but no longer matched when their turn came.
    case
      when r.phase in ('finishing', 'completed') then greatest(0, r.events - r.jobs)
      else 0
    end as skipped) derived
where (:id is null or r.id = :id)
  and (:subscription is null or s.name = :subscription and s.deleted_at is null)
  and (:below_id is null or r.id < :below_id)
  and (not :only_unfinished or r.finished_at is null and s.deleted_at is null)
order by r.id desc limit :rows_max
