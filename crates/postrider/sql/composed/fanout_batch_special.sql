-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   fanout/fanout_claim_in_order.sql
--   fanout/fanout_interest.sql
--   fanout/fanout_wanted.sql
--   fanout/fanout_lanes.sql
--   fanout/fanout_jobs.sql
--   fanout/fanout_record.sql
--   fanout/fanout_done.sql
--   fanout/fanout_answer.sql

-- Fan-out of a batch, first half, where subscriptions are in order: as fanout_claim, but an event of
-- a type that goes to one of them is left alone while an earlier one of its key is owed and not in this
-- claim, since another relay may commit that later. Behind one of such a type whose fan-out fails it is
-- set aside.
-- Called by the relay's pass, inside a transaction that holds the routing lock in share mode.
-- $1 the bound from which to claim, and behind it what is known of the marks, as in `floor_known`:
-- who left some below the floor may have ended by now.
-- $2 most events, $3 clock shift in microseconds.
-- Indexes: owed_pkey, from the floor on; event_is_one of the day's partition, fanout_failure_of_key.
-- No owed event above the bound: one row with zeros.
with in_order as materialized (
  select distinct r.type from "postrider".subscription s
  join "postrider".route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
), floor as materialized (
  select least($1[2], min($1[p + 1])) as seq from generate_series(3, cardinality($1), 2) p
  where pg_visible_in_snapshot($1[p]::text::xid8, pg_current_snapshot())
), claimed as materialized (
  select o.ctid as place, o.seq, o.occurred_at from "postrider".owed o
  where o.seq > $1[1]
  order by o.seq
  limit (select least($2, r.batch_max) from "postrider".routing r)
  for no key update skip locked
), keyed as materialized (
  select c.seq, e.tenant, e.key, e.type from claimed c cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key from "postrider".event v
    where v.seq = c.seq and v.occurred_at = c.occurred_at limit 1) e
  where (select count(*) from in_order) > 0 and e.type in (select type from in_order)
), others as materialized (
  -- Visible and not ours: other relays hold them, or have just fanned them out.
  select o.seq, o.occurred_at from "postrider".owed o
  where o.seq > (select seq from floor) and o.seq < (select max(k.seq) from keyed k)
    and not exists (select from claimed c where c.seq = o.seq)
), earlier as materialized (
  select e.tenant, e.key, min(o.seq) as seq from others o cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key from "postrider".event v
    where v.seq = o.seq and v.occurred_at = o.occurred_at limit 1) e
  where e.type in (select type from in_order)
  group by e.tenant, e.key
), held_back as materialized (
  select k.seq from keyed k join earlier e on e.tenant = k.tenant and e.key = k.key and e.seq < k.seq
), behind as materialized (
  select k.seq, k.tenant, k.key, k.type, f.seq as first_seq from keyed k cross join lateral (
    select f.seq from "postrider".fanout_failure f
    where f.tenant = k.tenant and f.key = k.key and f.seq < k.seq
      and (f.type is null or f.type = any(array(select type from in_order)))
    order by f.seq limit 1) f
  where k.seq not in (select seq from held_back)
), removed as (
  -- A mark is never updated and is locked here, so its place in the table stays what it was.
  delete from "postrider".owed o
  where o.ctid = any(array(
    select c.place from claimed c where c.seq not in (select seq from held_back)))
  returning o.seq, o.occurred_at
), set_aside as (
  insert into "postrider".fanout_failure
    (seq, occurred_at, tenant, key, type, retry_at, is_behind, last_error)
  select r.seq, r.occurred_at, b.tenant, b.key, b.type, 'infinity', true,
    format('waits for event %s of its key', b.first_seq)
  from removed r join behind b on b.seq = r.seq
), taken as materialized (
  select r.seq, r.occurred_at from removed r where r.seq not in (select seq from behind)
),
-- Fan-out, second part, after `taken (seq, occurred_at)`: the events, and who may want them.
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
fact as materialized (
  -- The whole event, so that nothing after this looks into its many partitions again: to open them is
  -- most of what the fan-out of a single event costs.
  select e.*, now() + $3 * interval '1 microsecond' as at
  from taken t cross join lateral (
    select * from "postrider".event e where e.seq = t.seq and e.occurred_at = t.occurred_at limit 1) e
), types as materialized (
  select distinct f.type from fact f
), interest as materialized (
  -- Of the types at hand alone, so that the join below is small whatever is declared.
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.coalesces, s.filter,
    s.paused_at is not null as is_paused,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from "postrider".route r
  join "postrider".subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
),
-- Fan-out, third part, where subscriptions filter, coalesce or have lanes: which of them want which event.
wanted as materialized (
  -- `failure` is the text of a filter that failed; an event that a filter refused is not wanted.
  -- A job's number is drawn here, so that the record below needs no join with the jobs.
  select f.seq, f.occurred_at, f.at, f.tenant, f.subject, i.subscription_id, i.priority, i.coalesces,
    i.is_paused,
    case when i.filter is not null then
      "postrider".filter_verdict(i.filter, jsonb_build_object('id', f.id, 'type', f.type,
        'tenant', f.tenant, 'subject', f.subject, 'key', f.key, 'occurred_at', f.occurred_at,
        'data', f.data, 'headers', coalesce(f.headers, '{}'))) end as failure,
    nextval('"postrider".job_id_seq') as draw
  from fact f
  join interest i on i.type = f.type
  where i.tenant is null or i.tenant = f.tenant
), kept as materialized (
  select w.seq, w.seq as leader, w.draw as job_id, w.occurred_at, w.at, w.tenant,
    w.subscription_id, w.priority, w.is_paused, w.failure
  from wanted w where not w.coalesces and w.failure is distinct from 'no'
  union all
  select w.seq, first_value(w.seq) over latest, first_value(w.draw) over latest, w.occurred_at,
    w.at, w.tenant, w.subscription_id, w.priority, w.is_paused, w.failure
  from wanted w where w.coalesces and w.failure is distinct from 'no'
  window latest as (
    partition by w.subscription_id, w.tenant, w.subject, w.failure is null order by w.seq desc)
),
-- Fan-out, still the third part, after `kept`: puts jobs into the lanes of their subscriptions, and calls those;
-- `loose` are the others. A lane need not be there, nor is one that is there waited for.
-- Index: subscription_pkey.
laned as materialized (
  select k.*, case when s.lane_on_failure is not null then k.seq end as place,
    "postrider".lane_of(k.subscription_id, s.lane_by, k.tenant, f.key) as lane_id
  from kept k
  join "postrider".subscription s on s.id = k.subscription_id and s.lane_by is not null
  join fact f on f.seq = k.seq
  where k.seq = k.leader and k.failure is null
), jobs_in_lanes as (
  insert into "postrider".job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant, lane_id, place)
  select l.job_id, l.seq, l.occurred_at, l.at, l.at,
    l.subscription_id, 'fanout', l.priority, l.tenant, l.lane_id, l.place
  from laned l
), called as (
  insert into "postrider".lane_call (subscription_id, lane_id, due_at)
  select distinct l.subscription_id, l.lane_id, l.at from laned l
), loose as materialized (
  select k.* from kept k where not exists (select from laned l where l.job_id = k.job_id)
),
-- Fan-out, fourth part, after `loose`: one job for each event and subscription that wants it.
jobs as (
  insert into "postrider".job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant)
  select k.job_id, k.seq, k.occurred_at, k.at, k.at,
    k.subscription_id, 'fanout', k.priority, k.tenant
  from loose k where k.seq = k.leader and k.failure is null
  returning 1
),
-- Fan-out, fifth part, after `jobs`: the record of who got which, and the jobs whose filter failed.
failed_filters as (
  insert into "postrider".job_history (id, event_seq, event_occurred_at, finished_at, created_at,
    subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
  select k.job_id, k.seq, k.occurred_at, k.at, k.at,
    k.subscription_id, 0, 0, 'discarded', 'fanout', k.priority, k.tenant, k.failure
  from kept k where k.seq = k.leader and k.failure is not null
  returning subscription_id, last_error
), recorded as (
  insert into "postrider".fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids,
    job_ids, coalesced_into)
  select t.seq, t.occurred_at, now() + $3 * interval '1 microsecond',
    (select version from "postrider".routing),
    coalesce(array_agg(k.subscription_id) filter (where k.job_id is not null), '{}'),
    coalesce(array_agg(k.job_id) filter (where k.job_id is not null), '{}'),
    case when bool_or(k.leader <> t.seq)
         then array_agg(nullif(k.leader, t.seq)) filter (where k.job_id is not null) end
  from taken t
  left join kept k on k.seq = t.seq
  group by t.seq, t.occurred_at
),
-- Fan-out, sixth part, after `recorded`: what is to be told.
-- Types that were recorded undeclared, as a setting permits, raise with some of their names in the hint: the
-- caller declares them and comes again. What is told travels under the locks, so it is short. Waiting processes are told in the same statement, so that
-- the transaction is one round trip; a notification queue that is half full is left alone.
-- An event whose row is gone raises, so that its mark is not lost with it.
answer as materialized (
  select t.events, greatest(t.last_seq, h.last_seq) as last_seq, h.held_back,
    (select count(*) from kept k where k.seq = k.leader and k.failure is null) as jobs,
    exists (select from interest i where i.is_special) as has_special,
    (select jsonb_object_agg(f.subscription_id, left(f.last_error, 200)) from (
      select distinct on (subscription_id) * from failed_filters limit 10) f) as filter_errors,
    case when t.events > 0 and pg_notification_queue_usage() < 0.5
         then pg_notify('postrider_c99f30b6553dbaf5', 'fanned') end as told,
    (select "postrider".refuse('PR008', 'type', 'types must be declared first', to_json(array_agg(f.type))::text)
      from (
        select f.type from types f
        where not exists (select from "postrider".event_type t where t.type = f.type) limit 100) f
      having count(*) > 0) as declared,
    case when current_setting('postrider.routing', true) is distinct from 'shared' then "postrider".refuse(
      'PR006', 'routing', 'a fan-out ran without the routing lock') end as locked,
    case when (select count(*) from fact) < t.events then "postrider".refuse(
      'PR006', 'event', 'an owed event has no row in event: its partition was dropped or its row deleted by hand') end as whole
  from (select count(*) as events, max(seq) as last_seq from taken) t,
    (select count(*) as held_back, max(seq) as last_seq from held_back) h
)
-- Fan-out, last part: always one row.
select * from answer
