-- Lists the active subscriptions whose jobs make no progress, with an example job. `stall` is:
--   unhandled  Jobs are due, but no process handles them and no client pulled within five minutes.
--              `unhandled_ms` is the time since their last handler stopped, if that was recent.
--   held       A key is held by a job that has failed for good, though a blocking one is retried.
--   failing    One of a sample of the jobs that are not yet due has failed three times. Endpoints
--              and unreachable sinks are reported separately.
--
-- Parameters:
--   :limit         bigint  the maximum number of rows for each of the three stalls
--   :subscription  text    one subscription's name, or null for all
--
-- Indexes: job_next, at most 80 entries per subscription and priority; lane_held, at most 1,000 per
-- subscription; lane_turn and lane_call_due, one probe.
with {subscription_handled},

moment as materialized (
  select {now} as at
),

-- The subscriptions that are not paused, and whose queue is not.
active as materialized (
  select s.id, s.name,
    coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
    s.lane_by, s.lane_on_failure
  from {schema}.subscription s
  left join {schema}.queue q on q.name = s.queue collate "C"
  where s.deleted_at is null
    and s.paused_at is null
    and q.paused_at is null
    and (:subscription is null or s.name = :subscription)
),

-- The subscriptions with a due job that no process handles and no client has pulled lately.
-- `subscription_handled` gives `handled`.
unhandled as materialized (
  select s.*, head.due_at
  from active s
  cross join lateral (
    select j.due_at
    from generate_series(1, 4) p(priority)
    cross join lateral (
      select j.due_at
      from {schema}.job j
      where j.subscription_id = s.id
        and j.priority = p.priority
        and j.state = 'pending'
        and j.due_at <= (select at from moment)
      order by j.due_at, j.id limit 1
    ) j
    order by j.due_at limit 1
  ) head
  where s.id not in (select h.id from handled h)
    -- A pull's session has the `version` `pull`, and is named `pull SUBSCRIPTION`.
    and 'pull ' || s.name not in (
      select distinct o.name
      from {schema}.session o
      where o.version = 'pull'
        and o.ended_at > (select at from moment) - interval '5 minutes'
    )
),

-- The sessions that are live or ended recently, which tell when a handler last ran. Of the pull
-- sessions, only a worker's main one counts, whose `worker_id` is its own id.
recent as materialized (
  select o.id, o.name, o.host, o.version, o.sinks, o.unopened_sinks,
    least(o.ended_at, o.expires_at) as ran_until
  from {schema}.session o
  where (o.version <> 'pull' or o.worker_id = o.id)
    and least(o.ended_at, o.expires_at) > (select at from moment)
      - (select t.alert_owed_age_max_s from {schema}.setting t) * interval '1 second'
),

-- One branch for each of the three stalls.
stalled as (
  (
    select 'unhandled' as stall, s.name, s.sink, s.due_at as since, null::bigint as job_id,
      null::text as error
    from unhandled s
    -- A subscription with lanes counts only if a lane is due, because a client that finds only held
    -- lanes opens no session.
    where (
      s.lane_by is null
      or (select at from moment) >= least(
        (
          select l.turn_at
          from {schema}.lane l
          where l.subscription_id = s.id and l.turn_at is not null
          order by l.turn_at limit 1
        ),
        (
          select c.due_at
          from {schema}.lane_call c
          where c.subscription_id = s.id
          order by c.due_at limit 1
        )
      )
    )
    order by s.due_at limit :limit
  )

  union all

  -- The oldest held key of each subscription with order.
  (
    select 'held', s.name, s.sink, l.held_at, l.held_job_id, l.held_reason
    from active s
    cross join lateral (
      select *
      from (
        select l.held_at, l.held_job_id, l.held_reason
        from {schema}.lane l
        where l.subscription_id = s.id and l.held is not null
        order by l.held_at limit 1000
      ) l
      where l.held_job_id is not null
        -- No step has suspended the job. If one has, the job has recovered from its failure.
        and (
          select true
          from {schema}.job_step x
          join {schema}.job j on j.id = x.job_id
          where x.job_id = l.held_job_id
            and x.finished_at is null
            and x.due_at between (select at from moment) and j.due_at + interval '1 second'
          limit 1
        ) is null
      order by l.held_at limit 1
    ) l
    where s.lane_on_failure is not null
    order by l.held_at limit :limit
  )

  union all

  -- One failing job of each subscription, from a sample that begins with the jobs that are due
  -- last.
  (
    select 'failing', s.name, s.sink, j.created_at, j.id, j.last_error
    from active s
    cross join lateral (
      select j.*
      from generate_series(1, 4) p(priority)
      cross join lateral (
        (
          select j.id, j.created_at, j.due_at, j.last_error, j.unreached_since, j.attempt,
            j.attempt - coalesce(j.attempts_before, 0) as failures
          from {schema}.job j
          where j.subscription_id = s.id
            and j.priority = p.priority
            and j.due_at > (select at from moment)
          order by j.due_at desc, j.id desc limit 20
        )
        union all
        -- Samples at several distances too: under steady traffic the jobs due next are all early
        -- retries, and those due last may all be suspended.
        select j.*
        from unnest('{0,1 minute,10 minutes}'::interval[]) ahead
        cross join lateral (
          select j.id, j.created_at, j.due_at, j.last_error, j.unreached_since, j.attempt,
            j.attempt - coalesce(j.attempts_before, 0)
          from {schema}.job j
          where j.subscription_id = s.id
            and j.priority = p.priority
            and j.due_at > (select at from moment) + ahead
          order by j.due_at, j.id limit 20
        ) j
      ) j
      where j.attempt >= 3
        -- A step with attempts of its own counts its failures itself.
        and (j.failures >= 3 or (
          select true
          from {schema}.job_step x
          where x.job_id = j.id and x.finished_at is null and x.failures >= 3
          limit 1
        ))
        and j.unreached_since is null
        -- No step has suspended the job.
        and (
          select true
          from {schema}.job_step x
          where x.job_id = j.id
            and x.finished_at is null
            and x.due_at between (select at from moment) and j.due_at + interval '1 second'
          limit 1
        ) is null
      limit 1
    ) j
    where s.name <> 'webhook.delivery'
    order by s.name limit :limit
  )
)

select t.stall, t.name, t.sink, t.job_id, t.error,
  (extract(epoch from (select at from moment) - t.since) * 1000)::bigint as lasts_ms,
  -- The time since the end of the last session that handled the subscription.
  case
    when t.stall = 'unhandled'
      then (
        select (extract(epoch from (select at from moment) - max(o.ran_until)) * 1000)::bigint
        from {schema}.subscription s, recent o
        -- The fan-out of webhooks is handled by the processes that register `webhook.delivery`.
        where s.name = case t.sink when 'webhook' then 'webhook.delivery' else t.name end
          and s.deleted_at is null
          and case
            when s.sink in ('handler', 'pull', 'webhook')
              then (
                select true
                from {schema}.registration r
                where r.session_id = o.id and r.subscription_id = s.id
              )
            else {has_sink_open(session => o, subscription => s)}
          end
      )
  end as unhandled_ms
from stalled t
