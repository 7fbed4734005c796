-- Fans out one event of `fanout_failure`, where a relay puts the events that it tries one by one
-- after a failed fan-out. The caller has already counted this attempt and committed the count. It
-- holds the routing lock in share mode.
--
-- An event for an ordered subscription must wait for the earlier such events of its key. If one of
-- those is still owed, the event is *deferred*, and the caller refunds the attempt. If one of those
-- is failing, the event is set *behind* it, and `fanout_behind` takes the event later.
--
-- Parameters:
--   :seq         bigint
--   :attempt     integer   the committed attempt; another relay may have begun a later one
--   :checkpoint  bigint[]  the relay's checkpoint, as the part `watermark_of` takes it
--
-- Indexes: fanout_failure_pkey; owed_pkey from the watermark, for at most 1,001 rows.
-- Always one row, that of the part `fanout_summary`.
with {ordered_types},

-- The event, if its order matters.
ordered as materialized (
  select f.seq, f.tenant, f.key
  from {schema}.fanout_failure f
  cross join lateral (select v.type from {schema}.event_at(f.seq, f.occurred_at) v) e
  where f.seq = :seq
    and f.attempts = :attempt
    and f.poisoned_at is null
    and (select count(*) from ordered_types) > 0
    and e.type in (select type from ordered_types)
),

watermark as materialized (
  {watermark_of(checkpoint => :checkpoint)}
),

-- The earlier events that are still owed, of any key.
earlier_owed as materialized (
  select o.seq, o.occurred_at
  from {schema}.owed o
  where o.seq > (select seq from watermark) and o.seq < (select seq from ordered)
  order by o.seq
  limit 1001
),

-- The event, if an earlier owed event has its key and an ordered type. If over 1,000 earlier events
-- are owed, the event is deferred without that check.
deferred as materialized (
  select k.seq
  from ordered k
  where (select count(*) from earlier_owed) > 1000
    or exists (
      select from earlier_owed o
      cross join lateral (
        select v.type, v.tenant, v.key from {schema}.event_at(o.seq, o.occurred_at) v) e
      where e.tenant = k.tenant and e.key = k.key and e.type in (select type from ordered_types))
),

-- The event, if it is not deferred but an earlier event of its key is failing.
behind as materialized (
  select k.seq, f.seq as waits_for
  from ordered k
  cross join lateral ({earlier_failure(event => k, types => ordered_types)}) f
  where k.seq not in (select seq from deferred)
),

set_behind as (
  update {schema}.fanout_failure f
  set is_behind = true,
    retry_at = 'infinity',
    attempts = 0,
    last_error = format('waits for event %s (same key)', b.waits_for)
  from behind b
  where f.seq = :seq and b.seq = f.seq and f.attempts = :attempt
),

-- The event, if it has nothing to wait for.
taken as (
  delete from {schema}.fanout_failure f
  where f.seq = :seq
    and f.attempts = :attempt
    and f.poisoned_at is null
    and not exists (select from deferred)
    and not exists (select from behind)
  returning f.seq, f.occurred_at
),

-- Gives the CTE `events`: the taken event, with the columns that decide its routes.
{read_events(chosen => taken)},

{fan_out(chosen => taken, taken => events, deferred => array(select seq from deferred))}

select * from summary
