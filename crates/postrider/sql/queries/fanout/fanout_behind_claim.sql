-- Fan-out, first part: claims events that no longer wait behind a failed event of their key.
-- Locking a key's first event locks the key, so other relays skip it. A failed event blocks its key
-- only if its type goes to an ordered subscription.
-- $1 maximum keys, $2 maximum events, $3 clock shift in microseconds.
-- Indexes: fanout_failure_behind, one probe per key; fanout_failure_of_key.
-- Nothing to claim: one row of zeros.
with recursive in_order as materialized (
  select distinct r.type from {schema}.subscription s
  join {schema}.route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
), head as (
  (select f.tenant, f.key, f.seq from {schema}.fanout_failure f where f.is_behind
   order by f.tenant, f.key, f.seq limit 1)
  union all
  select n.tenant, n.key, n.seq from head h cross join lateral (
    select f.tenant, f.key, f.seq from {schema}.fanout_failure f
    where f.is_behind and (f.tenant, f.key) > (h.tenant, h.key)
    order by f.tenant, f.key, f.seq limit 1) n
), free as materialized (
  -- Keys that are still blocked do not count towards the limit, or they could hide all others.
  select h.seq from head h
  where (
    select f.seq from {schema}.fanout_failure f
    where f.tenant = h.tenant and f.key = h.key and f.seq < h.seq
      and (f.type is null or f.type = any(array(select type from in_order)))
    limit 1) is null
  limit $1
), locked as materialized (
  select f.seq, f.tenant, f.key from {schema}.fanout_failure f
  where f.seq = any(array(select seq from free)) and f.is_behind
  for no key update skip locked
), next as materialized (
  -- Stop at the key's next failing event.
  select n.seq from locked l cross join lateral (
    select f.seq from {schema}.fanout_failure f
    where f.tenant = l.tenant and f.key = l.key and f.is_behind and f.seq < coalesce((
      select b.seq from {schema}.fanout_failure b
      where b.tenant = l.tenant and b.key = l.key and not b.is_behind
        and (b.type is null or b.type = any(array(select type from in_order)))
      order by b.seq limit 1), 9223372036854775807)
    order by f.seq limit $2) n
  order by n.seq
  limit (select least($2, r.batch_max) from {schema}.routing r)
), held_back as materialized (
  select null::bigint as seq where false
), taken as (
  delete from {schema}.fanout_failure f where f.seq = any(array(select seq from next)) and f.is_behind
  returning f.seq, f.occurred_at
),
