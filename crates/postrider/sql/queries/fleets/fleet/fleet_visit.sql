-- Renews the lease on a database of a fleet, and finds when its owner next has work there.
--
-- Parameters:
--   :session_id   uuid     the lease's session
--   :lifetime_us  bigint   how long the renewal lasts
--   :sinks        text[]   the sinks that the owner delivers to
--   :relays       boolean  whether the owner runs a relay
--   :maintains    boolean  whether the owner runs maintenance
--   :late_us      bigint   how long before its expiry a session counts as late
--   :count_max    bigint   where a count stops; it is one higher if there are more
--
-- Indexes: those of the part `due_work`.
--
-- No row: the lease is lost. Otherwise one row:
--   work_in_us    the time until the next work, a day at most
--   condition     the name of that work, as in `due_work`
--   needs_rescue  whether a session is late, or has ended with leased jobs
--   owed, due     the numbers of owed events and of due jobs
--   lag_ms        for how long the oldest of those has waited
--   alerts        the number of active alerts
with {watermark_checkpoint},

-- Gives the CTEs `due_work`, `active` (the subscriptions that are not paused) and `next_job` (when
-- each of them next has a job to start).
{due_work(
  sinks => :sinks,
  is_registered => exists (
    select from {schema}.registration r
    where r.session_id = :session_id and r.subscription_id = s.id),
  relays => :relays,
  watermark => select seq from watermark,
  with_others => true)},

-- The owner's session, if it still has the lease.
owner as materialized (
  select s.id, s.expires_at, {now} as at
  from {schema}.fleet_lease l
  join {schema}.session s on s.id = l.session_id
  where s.id = :session_id and s.ended_at is null
),

-- Renews the session once a fifth of its lifetime has passed.
renewed as (
  update {schema}.session s
  set expires_at = now() + :lifetime_us * interval '1 microsecond'
  from owner
  where s.id = owner.id
    and s.ended_at is null
    and owner.expires_at < now() + :lifetime_us * interval '1 microsecond' * 0.8
),

-- Ends the expired leases of services that have died, unless the caller's own has expired too.
-- Their sessions have no leased jobs, so ending them needs no engine.
abandoned as (
  update {schema}.session s
  set ended_at = now(), end_reason = 'lost'
  where s.id in (
    select o.id
    from owner, {schema}.fleet_lease l
    join {schema}.session o on o.id = l.session_id
    where o.ended_at is null and o.expires_at < now() and owner.expires_at > now()
    for no key update of o skip locked
  )
),

-- The number of owed events, and the time of the oldest.
owed as materialized (
  select count(*) as events, min(o.occurred_at) as at
  from (
    select o.occurred_at
    from {schema}.owed o
    where o.seq > (select seq from watermark)
    order by o.seq limit :count_max + 1
  ) o
),

-- When the first session will be late, or now if an ended session still has leased jobs. A session
-- is late from `:late_us` before it expires, but that of a pull only when it expires. The sessions
-- of a fleet's leases need no rescue.
rescue as materialized (
  select least(
    (
      select min(
        s.expires_at - (s.version <> 'pull')::integer * :late_us * interval '1 microsecond'
      )
      from {schema}.session s
      where s.ended_at is null
        and s.id not in (select l.session_id from {schema}.fleet_lease l)
    ),
    (
      select now()
      from {schema}.session s
      where s.ended_at is not null
        and (select true from {schema}.lease l where l.session_id = s.id limit 1)
      limit 1
    )
  ) + :clock_shift * interval '1 microsecond' as at
),

-- The earliest condition on which a sleeping database gets an engine.
first_work as (
  select w.condition, w.at
  from (
    select * from due_work
    union all
    select 'late_session', r.at from rescue r
    union all
    select 'refusing_limit', now() from {schema}.backlog_limit b where :maintains and b.is_refusing
  ) w
  where w.at is not null
  order by w.at limit 1
)

select
  (extract(epoch from
    greatest(least(w.at, owner.at + interval '1 day'), owner.at) - owner.at
  ) * 1000000)::bigint as work_in_us,
  w.condition,
  (select r.at <= owner.at from rescue r) is true as needs_rescue,
  o.events as owed,
  (
    select least(counted.jobs, :count_max + 1)
    from (
      {count_jobs(
        for_each => active s cross join generate_series(1, 4) p(priority),
        which => j.subscription_id = s.id
          and j.priority = p.priority
          and j.due_at <= owner.at
          and j.state = 'pending'
          order by j.due_at,
        rows_max => :count_max + 1)}
    ) counted
  ) as due,
  (
    extract(
      epoch from owner.at
        - least(owner.at, o.at, (select min(j.at) from next_job j where isfinite(j.at)))
    ) * 1000
  )::bigint as lag_ms,
  {count_active_alerts} as alerts
from owner
cross join owed o
left join first_work w on true
