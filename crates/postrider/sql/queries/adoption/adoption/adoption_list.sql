-- Lists adoptions, with what became of a sample of their events. Among the columns are:
--   waiting, set_aside  the rows that are not events yet, and wait for their turn or have a problem
--   recent              the number of the adoption's events in the sample
--   late                those of them with a job that has an error and is neither completed nor
--                       cancelled, and those that are still owed or unfinished after a minute
--   delivered           those that a recipient has completed, that have no unfinished job, and that
--                       are not late
--   unrouted            the sampled types that no recipient wants
--   slots               the database's replication slots, if the table has the layout of Debezium
--
-- Parameters:
--   :adoption_id  integer  one adoption, or null for all
--
-- Reads the newest 10,000 events, those of the oldest 1,000 jobs and failed fan-outs, and up to
-- 20,000 of their webhook deliveries. Reads no event if no table is adopted.
with
-- The events of the oldest jobs and failed fan-outs.
oldest as materialized (
  (
    select j.event_seq as seq, j.event_occurred_at as at
    from {schema}.job j
    order by j.id limit 1000
  )
  union
  (select x.seq, x.occurred_at from {schema}.fanout_failure x order by x.seq limit 1000)
),

-- The sample: those of the newest events, and of the events in `oldest`, that came from an
-- adoption. The ones in `oldest` come first, so that the limit of `addressed` does not cut them
-- off.
sampled as materialized (
  select s.*
  from (
    (
      select e.seq, e.occurred_at, e.type, e.tenant, e.headers ->> 'outbox-adoption' as adoption
      from {schema}.event e
      order by e.seq desc limit 10000
    )
    union
    select e.*
    from oldest o
    cross join lateral (
      select e.seq, e.occurred_at, e.type, e.tenant, e.headers ->> 'outbox-adoption'
      from {schema}.event e
      where e.seq = o.seq and e.occurred_at = o.at
      limit 1
    ) e
  ) s
  where s.adoption is not null
  order by s.seq in (select o.seq from oldest o) desc, s.seq desc
),

-- Each sampled event with each endpoint that subscribes to its type.
addressed as materialized (
  select s.seq, s.occurred_at, s.tenant, n.endpoint_id::text as key
  from sampled s
  cross join lateral (
    select distinct g.endpoint_id
    from {schema}.endpoint_type t
    join {schema}.endpoint_glob g on g.tenant = s.tenant and g.glob = t.glob
    where t.type = s.type
  ) n
  limit 20000
),

-- The sampled events that are fanned out, with the ids of the rows that store their jobs.
fanned_out as materialized (
  select s.seq, f.job_ids
  from sampled s
  cross join lateral (
    select array(
      -- A job of a batched subscription may be stored in its batch's row.
      select case
        when u.subscription_id in (
          select k.id from {schema}.subscription k where k.batch_max is not null)
          then {schema}.row_of(u.id)
        else u.id
      end
      from unnest(f.subscription_ids, f.job_ids) u(subscription_id, id)
    ) as job_ids
    from {schema}.fanout f
    where f.seq = s.seq and f.occurred_at = s.occurred_at
    limit 1
  ) f
),

-- The state of each job and webhook delivery of the sampled events. A completed job of
-- `webhook.fanout` is left out, because it only passes the event on and delivers nothing.
jobs as (
  select f.seq, j.*
  from fanned_out f
  cross join lateral (
    select j.state, j.last_error
    from {schema}.job j
    where j.id = any(f.job_ids)
    union all
    select h.state, h.last_error
    from {schema}.job_history h
    where h.id = any(f.job_ids)
      and (
        h.state = 'discarded'
        or h.subscription_id <> all (
          array(select s.id from {schema}.subscription s where s.name = 'webhook.fanout')
        )
      )
    offset 0
  ) j

  union all

  -- Only the newest delivery counts, since a redelivery may have made up for an earlier one.
  select d.seq, j.state, j.last_error
  from addressed d
  cross join lateral (
    select j.id, j.state, j.last_error
    from {schema}.subscription k
    join {schema}.job j
      on j.lane_id = {schema}.lane_of(k.id, k.lane_by, d.tenant, d.key, false)
        and j.event_seq = d.seq
        and j.key = d.key
    where k.name = 'webhook.delivery' and k.deleted_at is null
    union all
    select h.id, h.state, h.last_error
    from {schema}.job_history h
    where h.key = d.key
      and h.event_seq = d.seq
      and h.subscription_id = any(
        array(select s.id from {schema}.subscription s where s.name = 'webhook.delivery')
      )
    order by 1 desc limit 1
  ) j
),

-- Each sampled event's verdict: 'late', 'delivered', or null if it is neither.
judged as materialized (
  select s.adoption, s.type, s.tenant,
    case
      -- `f.seq` is null for an event that is not fanned out yet.
      when j.has_failed
        or (f.seq is null or j.is_open) and s.occurred_at < {now} - interval '1 minute'
        then 'late'
      when j.is_completed and not j.is_open then 'delivered'
    end as verdict
  from sampled s
  left join fanned_out f on f.seq = s.seq
  left join (
    select j.seq,
      bool_or(j.state in ('pending', 'running')) as is_open,
      bool_or(j.state = 'completed') as is_completed,
      bool_or(j.state not in ('completed', 'cancelled') and j.last_error is not null) as has_failed
    from jobs j
    group by j.seq
  ) j on j.seq = s.seq
)

select a.id,
  coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)) as name,
  a.mapping ->> 'layout' as layout, a.taken_over, a.adopted_at, r.waiting, r.set_aside, e.*,
  f.fault, f.detail,
  case
    when t.relation is null then 'gone'
    when f.fault is not null then 'broken'
    when a.phase <> 'forwarding' then 'taking_over'
    when a.finished_at is null then 'forwarding'
    else 'finished'
  end as state,
  array(
    select u.type
    from (select distinct j.type, j.tenant from judged j where j.adoption = a.id::text) u
    group by u.type
    having not bool_or({schema}.adopt_is_routed(u.type, u.tenant))
    order by u.type
  ) as unrouted,
  array(
    select s.slot_name::text
    from pg_replication_slots s
    where s.database = current_database() and a.mapping ->> 'layout' = 'debezium'
    order by 1
  ) as slots
from {schema}.adoption a
cross join lateral {schema}.adopt_table(a) t
cross join lateral {schema}.adopt_fault(a) f
cross join lateral (
  select count(*) - count(k.problem) as waiting, count(k.problem) as set_aside
  from (select k.problem from {schema}.adoption_row k where k.adoption_id = a.id limit 1000000) k
) r
cross join lateral (
  select count(*) as recent,
    count(*) filter (where j.verdict = 'delivered') as delivered,
    count(*) filter (where j.verdict = 'late') as late
  from judged j
  where j.adoption = a.id::text
) e
where :adoption_id is null or a.id = :adoption_id
order by name
