-- Computes and stores a session's share of each limited queue. A queue's limit is a number of
-- *slots*, which the sessions that serve it divide among themselves.
--
-- A session gets an equal part, but no more than the others have left free. Its stored share is
-- never less than the slots that it is using.
--
-- The division leaves a *remainder*, which is all slots if there are more sessions than slots. It
-- goes to the sessions with waiting work. Sessions with the same subscriptions form a *service*.
-- Each service gets one slot before any gets a second, and their order rotates every 30 seconds. So
-- no service starves, and identical processes do not trade slots needlessly.
--
-- All pull clients of a queue together count as one session, while they have leased jobs or were
-- recently refused a slot. Each pull keeps its own stored share until it is settled.
--
-- Parameters:
--   :session       uuid
--   :queues        text[]     whose rows `queues_lock` has locked
--   :wanted        integer[]  for each queue, the jobs that the session runs, or that a pull wants
--   :pull_version  text       what the column `session.version` has for a pull
--
-- Indexes: queue_pkey, a_session_has_one_share, session_pkey. With a remainder, also job_next (four
-- probes per subscription), or lane_turn and lane_call_due.
-- One row per limited or paused queue: the session's slots, and whether the queue has a limit.
-- Frequent: keeps its plan behind a pooler.
with
-- The id that stands for all pull clients together, and whether the caller is one of them.
clients as materialized (
  select '00000000-0000-0000-0000-000000000000'::uuid as id,
    exists (
      select from {schema}.session o
      where o.id = :session and o.version = :pull_version) as has_caller
),

-- The current shares of live sessions. The column `queue_share.places` counts slots.
shares as materialized (
  select h.queue, w.id as session_id, sum(h.places)::integer as slots
  from {schema}.queue_share h
  join {schema}.session o on o.id = h.session_id and o.ended_at is null
  cross join lateral (
    select case o.version when :pull_version then (select id from clients) else o.id end as id) w
  where h.queue = any(:queues)
  group by h.queue, w.id
),

-- For each queue, its limit, and the slots that the caller wants and has already `taken`.
-- `pulls_wait` says that pull clients were refused a slot lately, unless the caller is one.
asked as materialized (
  select q.name, q.running_max,
    q.paused_at is not null as is_paused,
    c.has_caller as is_pull,
    case when c.has_caller then c.id else :session end as session_id,
    a.wanted,
    case
      when c.has_caller
        then coalesce(
          (select h.slots from shares h where h.queue = q.name and h.session_id = c.id), 0)
      else a.wanted
    end as taken,
    not c.has_caller and q.pull_waited_at > now() - interval '30 seconds' as pulls_wait
  from unnest(:queues::text[], :wanted::integer[]) a(name, wanted)
  join {schema}.queue q on q.name = a.name
  cross join clients c
),

-- The sessions that share each queue: the caller, the others with a share, and pull clients that
-- were recently refused.
sharing as materialized (
  select a.name as queue, a.session_id, 0 as slots
  from asked a
  union all
  select h.queue, h.session_id, h.slots
  from shares h
  join asked a on a.name = h.queue
  where h.session_id <> a.session_id
  union all
  select a.name, c.id, 0
  from asked a
  cross join clients c
  where a.pulls_wait
    and not exists (select from shares h where h.queue = a.name and h.session_id = c.id)
),

-- For each queue, the number of sessions, the remainder, and the slots that no other session has.
counted as materialized (
  select a.*, l.sessions,
    a.running_max % l.sessions as remainder,
    greatest(0, a.running_max - l.slots) as free
  from asked a
  cross join lateral (
    select count(*)::integer as sessions, sum(v.slots)::integer as slots
    from sharing v
    where v.queue = a.name) l
),

-- The subscriptions with due work, in the queues that have a remainder.
waiting as materialized (
  select s.id, s.queue
  from {schema}.subscription s
  where s.queue = any(array(select c.name from counted c where c.remainder > 0 and not c.is_paused))
    and s.paused_at is null
    and s.deleted_at is null
    and case
      when s.lane_by is null
        then exists (
          select from generate_series(1, 4) p(priority)
          cross join lateral (
            select from {schema}.job j
            where j.subscription_id = s.id
              and j.priority = p.priority
              and j.state = 'pending'
              and j.due_at <= {now}
            order by j.due_at, j.id limit 1) head)
      -- Jobs in a held or full lane do not count as waiting work.
      else exists (
        select from {schema}.lane l
        where l.subscription_id = s.id and l.turn_at <= {now}
        order by l.turn_at limit 1)
        -- The wake-ups of a held or full lane pile up while its service has no slot, and may hide
        -- those of other lanes. So 200 due wake-ups count as work, whatever their lanes.
        or exists (
          select from (
            select c.lane_id, row_number() over (order by c.due_at) as nth
            from {schema}.lane_call c
            where c.subscription_id = s.id and c.due_at <= {now}
            order by c.due_at limit 200) c
          where c.nth = 200
            or not exists (
              select from {schema}.lane l
              where l.id = c.lane_id and (l.held is not null or l.is_full)))
    end
),

-- For each session in those queues, the subscriptions that it `handles`. Pull clients handle the
-- pull subscriptions, and all that a worker over HTTP has registered.
serving as materialized (
  select l.queue, l.session_id,
    case
      when l.session_id = (select id from clients)
        then array(
          select s.id
          from {schema}.subscription s
          where s.queue = l.queue
            and s.deleted_at is null
            and (
              s.sink = 'pull'
              or s.id in (
                select r.subscription_id
                from {schema}.session w
                join {schema}.registration r on r.session_id = w.id
                where w.worker_id = w.id and w.ended_at is null))
          order by s.id)
      else array(
        select s.id
        from {schema}.registration r
        join {schema}.subscription s on s.id = r.subscription_id and s.queue = l.queue
        where r.session_id = l.session_id
        order by s.id)
    end as handles
  from sharing l
  where l.queue = any(array(select c.name from counted c where c.remainder > 0))
),

-- The services of each queue, each with its `turn` in the current rotation.
service as materialized (
  select v.queue, v.handles, v.has_work,
    (row_number() over (partition by v.queue, v.has_work order by v.handles)
       + floor(extract(epoch from {now}) / 30)::bigint)
      % count(*) over (partition by v.queue, v.has_work) as turn
  from (
    -- Two kinds of service are assumed to have work. One has no registrations in this queue,
    -- because its subscriptions have moved to another queue or its release does not register sinks.
    -- The other is a queue's only service, which spares a search through the index entries that an
    -- old snapshot keeps.
    select d.queue, d.handles,
      d.handles = '{}'
        or count(*) over (partition by d.queue) = 1
        or exists (
          select from waiting w where w.queue = d.queue and w.id = any(d.handles)) as has_work
    from (select distinct s.queue, s.handles from serving s) d) v
),

-- The order in which sessions get a slot of the remainder: those with work first, and among them
-- the first session of each service, then the second of each, and so on.
ranked as materialized (
  select v.queue, v.session_id,
    row_number()
      over (partition by v.queue order by s.has_work desc, v.number, s.turn, v.session_id) as rank
  from (
    select *, row_number() over (partition by queue, handles order by session_id) as number
    from serving) v
  join service s on s.queue = v.queue and s.handles = v.handles
),

-- The caller's `share`, and the `slots` that it gets now. `fair` is its equal part, plus one slot
-- if it ranks within the remainder. A pull gets what the other pulls have left of their common
-- share, up to the number that it wants.
judged as materialized (
  select c.name, c.is_pull, c.taken, c.running_max,
    case
      when c.is_paused then 0
      when c.is_pull then greatest(0, least(c.wanted, least(f.fair, c.free) - c.taken))
      else least(f.fair, c.free)
    end as slots,
    least(f.fair, c.free) as share
  from counted c
  left join ranked r on r.queue = c.name and r.session_id = c.session_id
  cross join lateral (
    select c.running_max / c.sessions + coalesce(r.rank <= c.remainder, false)::integer as fair) f
  where c.is_paused or c.running_max is not null
),

-- Stores the caller's share.
stored as (
  insert into {schema}.queue_share as h (queue, session_id, places)
  select j.name, :session, case when j.is_pull then j.slots else greatest(j.taken, j.share) end
  from judged j
  where j.running_max is not null
    and (j.slots > 0 or not j.is_pull)
    and exists (select from {schema}.session o where o.id = :session and o.ended_at is null)
  on conflict (queue, session_id) do update
  set places = excluded.places
  where h.places <> excluded.places
),

-- Records that a pull was refused, at most every ten seconds, so that other sessions leave it a
-- share.
refusal_noted as (
  update {schema}.queue q
  set pull_waited_at = now()
  from judged j
  where j.is_pull
    and j.slots = 0
    and j.share is not null
    and q.name = j.name
    and coalesce(q.pull_waited_at, '-infinity') < now() - interval '10 seconds'
)

select j.name, j.slots, j.running_max is not null as has_limit from judged j
