-- Computes a session's share of each limited queue: an equal part, but no more than is free and no
-- less than the session is using.
--
-- The remainder (everything, if sessions outnumber slots) goes to sessions with waiting work, one
-- per service first, and rotates among services every 30 seconds. No service starves, and identical
-- processes do not trade slots needlessly. A queue's pull clients together count as one session
-- while they have leased jobs or were recently refused a slot; each pull keeps its own share until
-- it is settled.
--
-- Parameters:
--   :session       uuid
--   :queues        text[]     whose rows `queues_lock` has locked
--   :wanted        integer[]  for each queue, the jobs that the session runs, or that a pull wants
--   :pull_version  text       the `version` of pull sessions
--
-- Indexes: queue_pkey, a_session_has_one_share, session_pkey. With a remainder, also job_next (four
-- probes per subscription), or lane_turn and lane_call_due.
-- One row per limited or paused queue: the session's slots, and whether the queue has a limit.
-- Frequent: keeps its plan behind a pooler.
with clients as materialized (
  -- The id that stands for all pull clients together, and whether the caller is one (`ask`).
  select '00000000-0000-0000-0000-000000000000'::uuid as id,
    exists (
      select from {schema}.session o where o.id = :session and o.version = :pull_version) as ask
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

-- For each queue, its limit, and the slots that the caller wants and already uses.
asked as materialized (
  select q.name, q.running_max,
    q.paused_at is not null as is_paused,
    c.ask as is_pull,
    case when c.ask then c.id else :session end as session_id,
    a.wanted,
    case
      when c.ask
        then coalesce(
          (select h.slots from shares h where h.queue = q.name and h.session_id = c.id), 0)
      else a.wanted
    end as taken,
    not c.ask and q.pull_waited_at > now() - interval '30 seconds' as others_pull
  from unnest(:queues::text[], :wanted::integer[]) a(name, wanted)
  join {schema}.queue q on q.name = a.name
  cross join clients c
),

-- The sessions that share each queue: the caller, the others with a share, and pull clients that
-- were recently refused.
living as materialized (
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
  where a.others_pull
    and not exists (select from shares h where h.queue = a.name and h.session_id = c.id)
),

-- For each queue, the remainder of an equal division, and the slots that no other session has.
counted as materialized (
  select a.*, l.sessions,
    a.running_max % l.sessions as left_over,
    greatest(0, a.running_max - l.slots) as free
  from asked a
  cross join lateral (
    select count(*)::integer as sessions, sum(v.slots)::integer as slots
    from living v
    where v.queue = a.name) l
),

-- The subscriptions with due work, in the queues that have a remainder.
waiting as materialized (
  select s.id, s.queue
  from {schema}.subscription s
  where s.queue = any(array(select c.name from counted c where c.left_over > 0 and not c.is_paused))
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
        -- Calls to a held or full lane pile up while its service has no slot, and may hide other
        -- calls.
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

-- The subscriptions that each session serves in those queues.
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
  from living l
  where l.queue = any(array(select c.name from counted c where c.left_over > 0))
),

service as materialized (
  -- Sessions with the same registrations form a service. A session with none in this queue is
  -- assumed to have work: its subscriptions have moved to another queue, or its release does not
  -- register sinks.
  select v.queue, v.handles, v.has_work,
    (row_number() over (partition by v.queue, v.has_work order by v.handles)
       + floor(extract(epoch from {now}) / 30)::bigint)
      % count(*) over (partition by v.queue, v.has_work) as turn
  from (
    -- A queue's only service needs no search, which would read the entries that an old snapshot
    -- keeps.
    select d.queue, d.handles,
      d.handles = '{}'
        or count(*) over (partition by d.queue) = 1
        or exists (
          select from waiting w where w.queue = d.queue and w.id = any(d.handles)) as has_work
    from (select distinct s.queue, s.handles from serving s) d) v
),

-- The order in which sessions get a slot of the remainder.
ranked as materialized (
  select v.queue, v.session_id,
    row_number()
      over (partition by v.queue order by s.has_work desc, v.number, s.turn, v.session_id) as rank
  from (
    select *, row_number() over (partition by queue, handles order by session_id) as number
    from serving) v
  join service s on s.queue = v.queue and s.handles = v.handles
),

-- The caller's share, and the slots that it gets.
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
    select c.running_max / c.sessions + coalesce(r.rank <= c.left_over, false)::integer as fair) f
  where c.is_paused or c.running_max is not null
),

-- Stores the caller's share.
kept as (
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
noted as (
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
