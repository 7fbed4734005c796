-- Adoptions, with what became of their events. $1 one adoption or null, $2 clock shift in microseconds.
-- Looks at the newest 10,000 events, and at those of the oldest 1,000 jobs and failed fan-outs. A
-- delivery is late after a minute or an error. Reads no event if no table is adopted.
with sampled as materialized (
  (select e.seq, e.occurred_at, e.type, e.headers ->> 'outbox-adoption' as adoption
   from {schema}.event e order by e.seq desc limit 10000)
  union
  select e.* from (
    (select j.event_seq, j.event_occurred_at from {schema}.job j order by j.id limit 1000)
    union
    (select x.seq, x.occurred_at from {schema}.fanout_failure x order by x.seq limit 1000)) o(seq, at)
  cross join lateral (
    select e.seq, e.occurred_at, e.type, e.headers ->> 'outbox-adoption' from {schema}.event e
    where e.seq = o.seq and e.occurred_at = o.at limit 1) e
), judged as materialized (
  select s.adoption, s.type, case
      when f.job_ids is null then case when s.occurred_at < late.before then 'late' end
      when exists (select from {schema}.job_discarded h where h.id = any(f.job_ids) and h.state = 'discarded')
        or j.is_late then 'late'
      when j.is_late is null and f.job_ids <> '{}' then 'delivered' end as verdict
  from sampled s
  cross join (select now() + $2 * interval '1 microsecond' - interval '1 minute') late(before)
  left join lateral (
    select f.job_ids from {schema}.fanout f where f.seq = s.seq and f.occurred_at = s.occurred_at limit 1) f on true
  cross join lateral (
    select bool_or(s.occurred_at < late.before or j.last_error is not null) as is_late
    from {schema}.job j where j.id = any(f.job_ids)) j
  where s.adoption is not null
)
select a.id, coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)) as name,
  a.mapping ->> 'layout' as layout, a.taken_over, a.adopted_at, r.waiting, r.set_aside, e.*,
  case when t.relation is null then 'gone' when not t.is_active then 'broken'
    when a.phase <> 'forwarding' then 'taking_over'
    when a.finished_at is null then 'forwarding' else 'finished' end as state,
  array(select u.type from unnest(e.types) u(type) where not {schema}.adopt_is_routed(u.type)) as unrouted,
  array(select s.slot_name::text from pg_replication_slots s
    where s.database = current_database() and a.mapping ->> 'layout' = 'debezium' order by 1) as slots
from {schema}.adoption a
cross join lateral {schema}.adopt_table(a) t
cross join lateral (
  select count(*) - count(k.problem) as waiting, count(k.problem) as set_aside
  from (select k.problem from {schema}.adoption_row k where k.adoption_id = a.id limit 1000000) k) r
cross join lateral (
  select count(*) as recent, count(*) filter (where j.verdict = 'delivered') as delivered,
    count(*) filter (where j.verdict = 'late') as late, array_agg(distinct j.type) as types
  from judged j where j.adoption = a.id::text) e
where $1 is null or a.id = $1
order by name
