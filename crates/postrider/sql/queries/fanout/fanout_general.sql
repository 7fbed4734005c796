-- Fans out the oldest owed events, for every kind of subscription.
--
-- An event is *owed*, and has a row in `owed`, until a *relay* has created its jobs. Several relays
-- may run at once. The caller holds the routing lock in share mode, which keeps types and
-- subscriptions from changing. An ordered subscription gets the events of each tenant and *key* in
-- the order of `seq`; every event has a key.
--
-- This file chooses the events, and the part `fan_out` creates their jobs. The choice keeps the
-- order of each key across relays: two of them could otherwise commit a key's later event first.
-- An event whose type goes to an ordered subscription therefore has one of three fates:
--
-- - It is *deferred*, and stays owed, while an earlier owed event of its key is not locked here.
-- - It is set *behind* while the fan-out of an earlier event of its key is failing. It moves from
--   `owed` to `fanout_failure`, where scans do not meet it, until `fanout_behind.sql` takes it.
-- - Otherwise it is *taken*, like every other event.
--
-- Parameters:
--   :above       bigint    the scan starts after this seq, and may so miss an event that came late
--   :checkpoint  bigint[]  gives the watermark, a seq at or below which nothing at all is owed
--   :events_max  integer
--
-- Indexes: owed_pkey from the watermark, event_is_one of the day's partition.
-- Always one row, that of the part `fanout_summary`.
-- Frequent: keeps its plan behind a pooler.
with {ordered_types},

watermark as materialized (
  {watermark_of(checkpoint => :checkpoint)}
),

locked as materialized (
  {lock_owed(above => :above, events_max => :events_max)}
),

-- Earlier owed events that are not locked here, if any subscription is ordered. Another relay has
-- locked them, or has fanned them out since this statement's snapshot, or they committed late and
-- lie below :above.
earlier_unlocked as materialized (
  select o.seq, o.occurred_at
  from {schema}.owed o
  where (select count(*) from ordered_types) > 0
    and o.seq > (select seq from watermark) and o.seq < (select max(seq) from locked)
    and (o.seq in (select seq from locked)) is false
),

-- The locked events whose order matters, with their keys. Usually none of them could have to wait,
-- and then no event is read here.
ordered as materialized (
  select l.seq, e.tenant, e.key, e.type
  from locked l
  cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key
    from {schema}.event_at(l.seq, l.occurred_at) v) e
  where (select count(*) from ordered_types) > 0
    and (exists (select from earlier_unlocked)
      or (select min(f.seq) from {schema}.fanout_failure f) < (select max(seq) from locked))
    and e.type in (select type from ordered_types)
),

first_unlocked_of_key as materialized (
  select e.tenant, e.key, min(o.seq) as seq
  from earlier_unlocked o
  cross join lateral (
    select v.type, v.tenant::text as tenant, v.key::text as key
    from {schema}.event_at(o.seq, o.occurred_at) v) e
  where e.type in (select type from ordered_types)
  group by e.tenant, e.key
),

deferred as materialized (
  select k.seq
  from ordered k
  join first_unlocked_of_key e on e.tenant = k.tenant and e.key = k.key and e.seq < k.seq
),

behind as materialized (
  select k.seq, k.tenant, k.key, k.type, f.seq as waits_for
  from ordered k
  cross join lateral ({earlier_failure(event => k, types => ordered_types)}) f
  where k.seq not in (select seq from deferred)
),

-- Deleting an owed row in the statement that creates its jobs makes the fan-out happen once.
removed as (
  delete from {schema}.owed o
  where o.ctid = any(array(
    select l.address from locked l where l.seq not in (select seq from deferred)))
  returning o.seq, o.occurred_at
),

set_behind as (
  insert into {schema}.fanout_failure (
    seq, occurred_at, tenant, key, type, retry_at, is_behind, last_error)
  select r.seq, r.occurred_at, b.tenant, b.key, b.type, 'infinity', true,
    format('waits for event %s (same key)', b.waits_for)
  from removed r
  join behind b on b.seq = r.seq
),

taken as materialized (
  select r.seq, r.occurred_at from removed r where r.seq not in (select seq from behind)
),

{fan_out(taken => taken, deferred => deferred)}

select * from summary
