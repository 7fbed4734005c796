-- Fan-out, third and fourth parts, where a subscription is batched: matches subscriptions to events
-- as `fanout_wanted` does, and inserts the jobs in as few rows as each subscription allows.
-- Indexes: session_live, the primary key of event_default, replay_unfinished, job_place_in_lane.
recipient as materialized (
  select i.*, s.lane_by, s.lane_on_failure is not null as in_order,
    -- An older engine cannot report on the jobs of a batch, and its retention would not see that they
    -- need their events in the default partition.
    case when not exists (
        select from {schema}.session o where o.ended_at is null and o.knows_batches is null and o.version <> 'pull')
      and not exists (
        select from {schema}.event_default e
        where e.seq between (select min(seq) from taken) and (select max(seq) from taken))
      -- A batch's place depends on the jobs in its lane, so all earlier jobs must be there.
      and (s.lane_by is null or s.lanes_change_up_to is null and not exists (
        select from {schema}.replay r where r.finished_at is null and r.subscription_id = s.id))
    then i.batch_max end as size
  from interest i cross join lateral (select * from {schema}.subscription s where s.id = i.subscription_id offset 0) s
), repeated as materialized (
  -- From seq to its position among the events of its key, for all but the first.
  select jsonb_object_agg(f.seq, f.nth) as rounds from (
    select f.seq, row_number() over (partition by {schema}.lane_of(0, 'key', f.tenant, f.key, false) order by f.seq) as nth
    from fact f) f
  where f.nth > 1
), wanted as materialized (
  select m.*, nextval('{schema_in_literal}.job_id_seq') as draw
  from (
    select f.seq, f.occurred_at, i.subscription_id, i.priority, i.size, i.in_order, f.tenant,
      case when i.coalesces then f.subject end as coalesced_subject,
      {schema}.lane_of(i.subscription_id, i.lane_by, f.tenant, f.key, i.batch_max is not null) as lane_id,
      -- A key's events go into successive batches, so the jobs of one batch can run at once.
      case when i.in_order and i.size is not null
        then coalesce(((select rounds from repeated) -> f.seq::text)::integer, 1) end as round,
      case when i.filter is not null then
        {schema}.filter_verdict(i.filter, jsonb_build_object('id', f.id, 'type', f.type,
          'tenant', f.tenant, 'subject', f.subject, 'key', f.key, 'occurred_at', f.occurred_at,
          'data', f.data, 'headers', coalesce(f.headers, '{}'))) end as failure
    from fact f
    join recipient i on i.type = f.type
    where i.tenant is null or i.tenant = f.tenant
    offset 0) m
  where m.failure is distinct from 'no'
  -- Ids are drawn after the sort, so those of a batch lie together.
  order by m.subscription_id, m.round, case when m.round is not null then m.lane_id end, m.seq
), kept as not materialized (
  select w.*, w.seq as leader, w.draw as job_id from wanted w where w.coalesced_subject is null
  union all
  select w.*, first_value(w.seq) over latest, first_value(w.draw) over latest
  from wanted w where exists (select from recipient i where i.coalesces) and w.coalesced_subject is not null
  window latest as (
    partition by w.subscription_id, w.tenant, w.coalesced_subject, w.failure is null order by w.seq desc)
), grouped as materialized (
  select g.*,
    -- The jobs of a lane share a place just before their first event, unless one came late, and so
    -- would take the others ahead of jobs that wait there.
    case when g.size is null or g.in_order and (
      select true from {schema}.job j where j.lane_id = g.lane_id and j.place > g.place limit 1)
    then 1 else g.size end as step
  from (
    select k.subscription_id, k.lane_id, min(k.priority) as priority, min(k.size) as size,
      now() + $3 * interval '1 microsecond' as at, bool_or(k.in_order) as in_order, count(*)::integer as jobs,
      min(min(k.seq)) over (partition by k.subscription_id, k.lane_id) - 1 as place,
      array_agg(k.job_id) as ids, array_agg(k.seq) as seqs, array_agg(k.occurred_at) as times,
      array_agg(k.tenant::text) as tenants
    from (
      -- One sort serves the grouping and all four lists. Ids of one block are less than 1,000 apart.
      select k.*, k.job_id / 1000 as block from kept k where k.seq = k.leader and k.failure is null
      order by k.subscription_id, k.round, k.lane_id, block, k.job_id) k
    group by k.subscription_id, k.round, k.lane_id, k.block) g
), jobs as (
  insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant, lane_id, place, batch_size, batch)
  select g.ids[a], g.seqs[a], g.times[a], g.at, g.at, g.subscription_id, 'fanout', g.priority, g.tenants[a],
    g.lane_id, case when g.in_order then case when g.step > 1 then g.place else g.seqs[a] end end,
    nullif(z - a + 1, 1), case when z > a then (g.ids[a:z], g.seqs[a:z], g.times[a:z])::{schema}.job_batch end
  from grouped g, generate_series(1, g.jobs, g.step) a, least(a + g.step - 1, g.jobs) z
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct g.subscription_id, g.lane_id, g.at from grouped g where g.lane_id is not null
),
