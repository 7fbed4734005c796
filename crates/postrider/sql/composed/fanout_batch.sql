-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   fanout/fanout_claim.sql
--   fanout/fanout_interest.sql
--   fanout/fanout_plain.sql
--   fanout/fanout_jobs.sql
--   fanout/fanout_record_plain.sql
--   fanout/fanout_done.sql
--   fanout/fanout_answer.sql

-- Fan-out of a batch, first part: claims events by deleting their owed rows. The caller holds the
-- routing lock in share mode.
-- $1 lower bound of seq, $2 maximum events, $3 clock shift in microseconds.
-- Index: owed_pkey from the bound. Nothing to claim: one row of zeros.
with claimed as materialized (
  select o.ctid as place from "postrider".owed o
  where o.seq > $1
  order by o.seq
  limit (select least($2, r.batch_max) from "postrider".routing r)
  for no key update skip locked
), taken as (
  -- An owed row is never updated and is locked here, so its ctid is stable.
  delete from "postrider".owed o where o.ctid = any(array(select place from claimed))
  returning o.seq, o.occurred_at
), held_back as not materialized (
  -- No subscription is ordered here.
  select null::bigint as seq where false
),
-- Fan-out, second part, after `taken (seq, occurred_at)`: the events and their candidate
-- subscriptions.
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
fact as materialized (
  -- Read the whole event once: opening its partitions is the main cost of a small fan-out.
  select e.*, now() + $3 * interval '1 microsecond' as at
  from taken t cross join "postrider".event_at(t.seq, t.occurred_at) e
), types as materialized (
  select distinct f.type from fact f
), interest as materialized (
  -- Only this batch's types, so that the join stays small however many are declared.
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.coalesces, s.filter,
    s.paused_at is not null as is_paused, s.batch_max,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from "postrider".route r
  join "postrider".subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
),
-- Fan-out, third part, for the common case that no subscription filters, coalesces, or has lanes or batches.
-- Otherwise it raises an error, and the caller retries with the special statement. Job ids are
-- drawn here, so that the `fanout` row needs no join with the jobs.
kept as materialized (
  select f.seq, f.seq as leader, nextval('"postrider".job_id_seq') as job_id, f.occurred_at,
    f.at, f.tenant, i.subscription_id, i.priority, i.is_paused, null::text as failure
  from fact f
  join interest i on i.type = f.type
  where (i.tenant is null or i.tenant = f.tenant)
    and (select "postrider".refuse('PR090', 'subscription',
      'a subscription filters, coalesces, or has lanes or batches: the relay will retry')::text
      from interest s where s.is_special or s.batch_max is not null limit 1) is null
  -- Ids are drawn after the sort. Without it, a hash join would reverse the order of the events.
  order by f.seq
), loose as not materialized (
  select * from kept
),
-- Fan-out, fourth part, after `loose`: one job for each event and subscription that wants it.
jobs as (
  insert into "postrider".job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant)
  select k.job_id, k.seq, k.occurred_at, k.at, k.at,
    k.subscription_id, 'fanout', k.priority, k.tenant
  from loose k where k.seq = k.leader and k.failure is null
  returning 1
), made as (
  select count(*) as jobs from kept k where k.seq = k.leader and k.failure is null
),
-- Fan-out, fifth part, after `jobs`: writes the `fanout` rows, without filters or coalescing.
failed_filters as (
  select null::integer as subscription_id, null::text as last_error where false
), recorded as (
  insert into "postrider".fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids,
    job_ids)
  select t.seq, t.occurred_at, now() + $3 * interval '1 microsecond',
    (select version from "postrider".routing),
    coalesce(array_agg(k.subscription_id) filter (where k.job_id is not null), '{}'),
    coalesce(array_agg(k.job_id) filter (where k.job_id is not null), '{}')
  from taken t
  left join kept k on k.seq = t.seq
  group by t.seq, t.occurred_at
),
-- Fan-out, sixth part, after `recorded`: the summary, kept short because it is sent under locks.
-- Undeclared types (which a setting permits) raise an error that lists some of them in its hint;
-- the caller declares them and retries. A missing event row raises too, so that its owed row is not
-- lost. Other processes are notified here to save a round trip, unless the notification queue is
-- half full.
answer as materialized (
  select t.events, greatest(t.last_seq, h.last_seq) as last_seq, h.held_back,
    (select jobs from made) as jobs,
    exists (select from interest i where i.is_special) as has_special,
    exists (select from interest i where i.batch_max is not null) as has_batched,
    (select jsonb_object_agg(f.subscription_id, left(f.last_error, 200)) from (
      select distinct on (subscription_id) * from failed_filters limit 10) f) as filter_errors,
    case when t.events > 0 and pg_notification_queue_usage() < 0.5
         then pg_notify('postrider_c99f30b6553dbaf5', 'fanned') end as notified,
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
