-- Finds a subscription and checks whether a pull would get a job now, which is `has_due`. With
-- lanes, that depends on their wake-ups and their *turns*: the times from which a claim may serve
-- them. `has_limit` says whether the subscription's queue has a limit, and `worker_name` is null
-- unless `:worker` is a worker's live session.
--
-- Parameters:
--   :name         text           of the subscription
--   :scan_bounds  timestamptz[]  the earliest due times to look for: one for each priority or, with
--                                lanes, one for turns and one for wake-ups
--   :worker       uuid           the worker that pulls, or null
--
-- Indexes: job_next, one probe per priority; with lanes, one probe each of lane_turn and
-- lane_call_due; session_pkey.
-- No row: there is no such subscription.
select s.id, s.name,
  -- The sink's real name: a custom sink has 'webhook' in `sink`, and its name in `custom_sink`.
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  s.queue,
  s.lane_by is not null as has_lanes,
  s.batch_max is not null as is_batched,
  s.lanes_change_up_to,
  q.running_max is not null as has_limit,
  -- A worker's own session has its own id in `worker_id`.
  (select w.name
   from {schema}.session w
   where w.id = :worker and w.worker_id = :worker and w.ended_at is null) as worker_name,
  case when s.source = 'enqueue' then s.timeout_ms end as job_timeout_ms,
  -- A job is due if one is pending at any priority or, with lanes, if a turn or a wake-up is due.
  s.paused_at is null
    and q.paused_at is null
    and case
      when s.lane_by is null
        then exists (
          select from generate_series(1, 4) p(priority)
          cross join lateral (
            select j.id
            from {schema}.job j
            where j.subscription_id = s.id
              and j.priority = p.priority
              and j.state = 'pending'
              and j.due_at >= :scan_bounds[p.priority]
              and j.due_at <= {now}
            order by j.due_at, j.id limit 1) due)
      else coalesce(
        (select l.turn_at
         from {schema}.lane l
         where l.subscription_id = s.id
           and l.turn_at >= :scan_bounds[1]
           and l.turn_at <= {now}
         order by l.turn_at limit 1),
        (select c.due_at
         from {schema}.lane_call c
         where c.subscription_id = s.id
           and c.due_at >= :scan_bounds[2]
           and c.due_at <= {now}
         order by c.due_at limit 1)) is not null
    end as has_due
from {schema}.subscription s
left join {schema}.queue q on q.name = s.queue collate "C"
where s.name = (select {schema}.current_name(:name)) and s.deleted_at is null
