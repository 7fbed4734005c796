-- Retries the selected finished jobs of a chunk, like `job_retry`. The caller holds the routing
-- lock in share mode.
--
-- `job_selection` declares the parameters. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row. `last_id` is where the next chunk starts, or null if no job was left to scan.
-- `lanes` lists the lanes that `lanes_free` must recheck.
with {selected_finished},

able as materialized (
  {retryable_jobs(jobs => picked)}
),

-- Takes the jobs out of the history. `extra_anew` is the `extra_attempts` that gives a job a fresh
-- set of attempts, and `lane_id` the lane that its subscription currently defines.
gone as (
  delete from {schema}.job_history h
  using {schema}.subscription s
  where h.id = any(array(select id from able))
    and h.state in ('discarded', 'cancelled')
    and s.id = h.subscription_id
  returning h.*, s.lane_on_failure,
    least(
      h.attempt::bigint +
        greatest(h.extra_attempts - coalesce(h.attempts_before, 0), 1 - s.max_attempts),
      2147483647)::integer as extra_anew,
    case
      when s.lane_by is not null
        then {schema}.lane_of(
          s.id, s.lane_by, h.tenant,
          coalesce(
            h.key, (select e.key::text from {schema}.event_at(h.event_seq, h.event_occurred_at) e)))
    end as lane_id
),

-- Calls the jobs' lanes, so that they get a turn.
called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct g.subscription_id, g.lane_id, {now}
  from gone g
  where g.lane_id is not null
),

-- Inserts the jobs under their old ids, due now.
changed as (
  insert into {schema}.job (
    id, event_seq, event_occurred_at, due_at, created_at, subscription_id, attempt, extra_attempts,
    attempts_before, origin, priority, tenant, last_error, arguments, key, tick_at, lane_id, place)
  select g.id, g.event_seq, g.event_occurred_at, {now}, g.created_at, g.subscription_id, g.attempt,
    g.extra_anew, g.attempt, g.origin, g.priority, g.tenant, g.last_error, g.arguments, g.key,
    g.tick_at, g.lane_id,
    case when g.lane_on_failure is not null then coalesce(g.event_seq, g.id) end
  from gone g
  returning lane_id
)

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select distinct lane_id from changed where lane_id is not null) as lanes
from scanned l
