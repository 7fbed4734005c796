-- Fans out events that have waited for a failing event of their key, once that event is resolved. A
-- waiting event has a row in `fanout_failure` with `is_behind`. The caller holds the routing lock
-- in share mode.
--
-- Parameters:
--   :keys_max    bigint   the most keys to take events of
--   :events_max  integer  the most events to take
--
-- Indexes: fanout_failure_behind, one probe for each key; fanout_failure_of_key.
-- Always one row, that of the part `fanout_summary`.
with {ordered_types},

-- The first waiting event of each key that has nothing left to wait for.
unblocked as materialized (
  {unblocked_events(types => ordered_types, keys_max => :keys_max)}
),

-- Locking a key's first event locks the key, so other relays skip it.
locked as materialized (
  select f.seq, f.tenant, f.key
  from {schema}.fanout_failure f
  where f.seq = any(array(select seq from unblocked)) and f.is_behind
  for no key update skip locked
),

-- The waiting events of each locked key, up to its next failing event. If it has none, the largest
-- bigint stands in for that event's seq.
chosen as materialized (
  select n.seq
  from locked l
  cross join lateral (
    select f.seq
    from {schema}.fanout_failure f
    where f.tenant = l.tenant
      and f.key = l.key
      and f.is_behind
      and f.seq < coalesce(
        (select b.seq
         from {schema}.fanout_failure b
         where b.tenant = l.tenant
           and b.key = l.key
           and not b.is_behind
           and (b.type is null or b.type = any(array(select type from ordered_types)))
         order by b.seq
         limit 1),
        9223372036854775807)
    order by f.seq
    limit :events_max) n
  order by n.seq
  limit (select least(:events_max, r.batch_max) from {schema}.routing r)
),

taken as (
  delete from {schema}.fanout_failure f
  where f.seq = any(array(select seq from chosen)) and f.is_behind
  returning f.seq, f.occurred_at
),

-- Gives the CTE `events`: the taken events, with the columns that decide their routes.
{read_events(chosen => taken)},

{fan_out(chosen => taken, taken => events)}

select * from summary
