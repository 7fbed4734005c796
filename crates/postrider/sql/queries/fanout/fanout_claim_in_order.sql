-- Fan-out of a batch, first part: claims events in key order across relays. The caller holds
-- the routing lock in share mode.
--
-- Two relays could otherwise commit a key's later event first. An event whose type goes to an
-- ordered subscription is therefore skipped while an earlier event of its key is owed outside this
-- claim. If an earlier event of such a type is failing, the event moves to fanout_failure with
-- `is_behind`, so that it does not clog later claims.
--
-- $1 lower bound of seq, followed by the checkpoint (see `watermark_checkpoint`), whose
-- transactions may have finished by now; $2 maximum events, $3 clock shift in microseconds.
-- Indexes: owed_pkey from the watermark, event_is_one of the day's partition,
-- fanout_failure_of_key. Nothing to claim: one row of zeros.
with in_order as materialized (
  select distinct r.type from {schema}.subscription s
  join {schema}.route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
), watermark as materialized (
  select least($1[2], min($1[p + 1])) as seq from generate_series(3, cardinality($1), 2) p
  where pg_visible_in_snapshot($1[p]::text::xid8, pg_current_snapshot())
), claimed as materialized (
  select o.ctid as place, o.seq, o.occurred_at from {schema}.owed o
  where o.seq > $1[1]
  order by o.seq
  limit (select least($2, r.batch_max) from {schema}.routing r)
  for no key update skip locked
), keyed as materialized (
  select c.seq, e.tenant, e.key, e.type from claimed c cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key from {schema}.event_at(c.seq, c.occurred_at) v) e
  where (select count(*) from in_order) > 0 and e.type in (select type from in_order)
), others as materialized (
  -- Visible but not claimed: other relays hold these rows or have just fanned them out.
  select o.seq, o.occurred_at from {schema}.owed o
  where o.seq > (select seq from watermark) and o.seq < (select max(k.seq) from keyed k)
    and not exists (select from claimed c where c.seq = o.seq)
), earlier as materialized (
  select e.tenant, e.key, min(o.seq) as seq from others o cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key from {schema}.event_at(o.seq, o.occurred_at) v) e
  where e.type in (select type from in_order)
  group by e.tenant, e.key
), held_back as materialized (
  select k.seq from keyed k join earlier e on e.tenant = k.tenant and e.key = k.key and e.seq < k.seq
), behind as materialized (
  select k.seq, k.tenant, k.key, k.type, f.seq as first_seq from keyed k cross join lateral (
    select f.seq from {schema}.fanout_failure f
    where f.tenant = k.tenant and f.key = k.key and f.seq < k.seq
      and (f.type is null or f.type = any(array(select type from in_order)))
    order by f.seq limit 1) f
  where k.seq not in (select seq from held_back)
), removed as (
  -- An owed row is never updated and is locked here, so its ctid is stable.
  delete from {schema}.owed o
  where o.ctid = any(array(
    select c.place from claimed c where c.seq not in (select seq from held_back)))
  returning o.seq, o.occurred_at
), set_aside as (
  insert into {schema}.fanout_failure
    (seq, occurred_at, tenant, key, type, retry_at, is_behind, last_error)
  select r.seq, r.occurred_at, b.tenant, b.key, b.type, 'infinity', true,
    format('waits for event %s (same key)', b.first_seq)
  from removed r join behind b on b.seq = r.seq
), taken as materialized (
  select r.seq, r.occurred_at from removed r where r.seq not in (select seq from behind)
),
