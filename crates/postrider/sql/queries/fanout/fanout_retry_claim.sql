-- Fan-out, first part: takes one event out of fanout_failure after its attempt was committed.
-- An event for an ordered subscription stays if an earlier such event of its key is unresolved.
-- Behind a failing event it is marked `is_behind`; behind an owed event it is held back, and the
-- caller refunds the attempt.
-- $1 seq, $2 the committed attempt (the fence), $3 clock shift in microseconds, $4 checkpoint (see
-- `watermark_checkpoint`).
-- Indexes: fanout_failure_pkey, fanout_failure_of_key, owed_pkey from the watermark for at most
-- 1,000 rows; with more earlier rows, the event waits.
-- Already taken by another relay: one row of zeros.
with in_order as materialized (
  select distinct r.type from {schema}.subscription s
  join {schema}.route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
), keyed as materialized (
  select f.seq, f.tenant, f.key from {schema}.fanout_failure f cross join lateral (
    select v.type from {schema}.event_at(f.seq, f.occurred_at) v) e
  where f.seq = $1 and f.attempts = $2 and f.poisoned_at is null
    and (select count(*) from in_order) > 0 and e.type in (select type from in_order)
), watermark as materialized (
  select least($4[1], min($4[p + 1])) as seq from generate_series(2, cardinality($4), 2) p
  where pg_visible_in_snapshot($4[p]::text::xid8, pg_current_snapshot())
), others as materialized (
  select o.seq, o.occurred_at from {schema}.owed o
  where o.seq > (select seq from watermark) and o.seq < (select k.seq from keyed k)
  order by o.seq limit 1001
), held_back as materialized (
  select k.seq from keyed k where (select count(*) from others) > 1000 or exists (
    select from others o cross join lateral (
      select v.type, v.tenant, v.key from {schema}.event_at(o.seq, o.occurred_at) v) e
    where e.tenant = k.tenant and e.key = k.key and e.type in (select type from in_order))
), behind as materialized (
  select k.seq, f.seq as first_seq from keyed k cross join lateral (
    select f.seq from {schema}.fanout_failure f
    where f.tenant = k.tenant and f.key = k.key and f.seq < k.seq
      and (f.type is null or f.type = any(array(select type from in_order)))
    order by f.seq limit 1) f
  where k.seq not in (select seq from held_back)
), set_aside as (
  update {schema}.fanout_failure f
  set is_behind = true, retry_at = 'infinity', attempts = 0,
    last_error = format('waits for event %s (same key)', b.first_seq)
  from behind b where f.seq = $1 and b.seq = f.seq and f.attempts = $2
), taken as (
  delete from {schema}.fanout_failure f
  where f.seq = $1 and f.attempts = $2 and f.poisoned_at is null
    and not exists (select from held_back) and not exists (select from behind)
  returning f.seq, f.occurred_at
),
