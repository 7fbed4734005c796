-- Brings discarded and cancelled jobs back from the history under their old ids: due now, with a
-- fresh set of attempts, in the lanes that their subscriptions currently define.
--
-- The caller holds the routing lock in share mode. Retention assumes that no unfinished job appears
-- for an old event while it holds that lock exclusively.
--
-- Takes:
--   {which}  a condition on the job `h`, a row of `job_history`, and its subscription `s`
--
-- Gives the CTE `retried (lane_id)`, with a row for each job, and its helpers `gone` and
-- `lanes_woken`.

-- Takes the jobs out of the history, and computes the attempts and the lane that each gets.
gone as (
  delete from {schema}.job_history h
  using {schema}.subscription s
  where s.id = h.subscription_id
    and h.state in ('discarded', 'cancelled')
    and ({which})
  returning h.*,
    s.lane_on_failure is not null as in_order,
    -- A job may run until `attempt` reaches `max_attempts + extra_attempts`, and `attempt` is never
    -- reset. So the used attempts are added to the job's own extra ones. Those are `extra_attempts`
    -- less `attempts_before`, which earlier retries and progress have added. A job that has used 5
    -- of 5 attempts gets 5 extra ones. The result allows at least one attempt, and fits an integer.
    least(
      h.attempt::bigint +
        greatest(h.extra_attempts - coalesce(h.attempts_before, 0), 1 - s.max_attempts),
      2147483647)::integer as new_extra_attempts,
    case
      when s.lane_by is not null
        then {schema}.lane_of(
          s.id, s.lane_by, h.tenant,
          coalesce(
            h.key, (select e.key::text from {schema}.event_at(h.event_seq, h.event_occurred_at) e)))
    end as lane_id
),

lanes_woken as (
  {wake_lanes(jobs => gone, due_at => {now})}
),

retried as (
  insert into {schema}.job (
    id, event_seq, event_occurred_at, tenant,
    {kept_columns},
    due_at, attempt, extra_attempts, attempts_before, ended_because, last_error, lane_id, place)
  select g.id, g.event_seq, g.event_occurred_at, g.tenant,
    {kept_columns},
    {now}, g.attempt, g.new_extra_attempts, g.attempt,
    -- `ended_because` of a pending job says how its last attempt ended, so only a failure is kept.
    case when {has_failed(job => g)} then {reason_of(job => g)} end,
    g.last_error, g.lane_id,
    case when g.in_order then coalesce(g.event_seq, g.id) end
  from gone g
  returning lane_id
)
