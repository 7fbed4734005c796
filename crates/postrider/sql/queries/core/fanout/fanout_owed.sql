-- Fans out the oldest owed events.
--
-- An event is *owed*, and has a row in `owed`, until a *relay* has created its jobs. Several relays
-- may run at once. The caller holds the routing lock in share mode, which keeps types and
-- subscriptions from changing. An ordered subscription gets the events of each tenant and *key* in
-- the order of `seq`; every event has a key.
--
-- This file chooses the events, and the part `fan_out` creates their jobs. The function
-- `keep_order` leaves out those that would overtake an event of their key.
--
-- Parameters:
--   :above        bigint     the scan starts after this seq, so it may miss a late event
--   :checkpoint   bigint[]   gives the watermark, a seq at or below which nothing at all is owed
--   :events_max   integer    the most events to take
--   :session      uuid       the relay's session, if it owns streams
--   :streams      integer[]  those of them whose new jobs it would take at once
--   :rooms        integer[]  the most jobs that it would take of each
--   :last_tokens  bigint[]   the latest lease that it has received of each
--   :keys_away    bigint[]   the lanes of the keys of which it wants no jobs
--
-- Indexes: owed_pkey from the bound, event_is_one of the day's partition.
-- Always one row, that of the part `fanout_summary`.
-- Frequent: keeps its plan behind a pooler.
with locked as materialized (
  {lock_owed(above => :above, events_max => :events_max)}
),

-- Gives the CTEs `chosen_list`, `events` and `candidates`, which are read below.
{read_events(chosen => locked)},

-- The locked events that must wait, to keep the order of their keys. A *deferred* event stays owed.
-- One that is set *behind* a failing event has moved to `fanout_failure`. `seqs` has both kinds.
-- If no subscription of these types is ordered, `keep_order` gets a null checkpoint. It is a strict
-- function, so it is then not called, and no event waits.
waiting as materialized (
  select coalesce(w.deferred, '{}') as deferred, w.deferred || w.behind as seqs
  from chosen_list c,
    {schema}.keep_order(
      c.seqs, c.times,
      case when exists (select from candidates where in_order) then :checkpoint end) w
),

-- Deleting an owed row in the statement that creates its jobs makes the fan-out happen once.
removed as (
  delete from {schema}.owed o
  where o.ctid = any(array(
    select l.address
    from locked l
    where l.seq <> all((select deferred from waiting)::bigint[])))
),

-- The events to fan out.
taken as not materialized (
  select *
  from events e
  where (e.seq = any((select seqs from waiting)::bigint[])) is not true
),

{fan_out(
  chosen => locked,
  taken => taken,
  deferred => (select deferred from waiting),
  session => :session,
  streams => (select :streams)::integer[],
  rooms => (select :rooms)::integer[],
  last_tokens => (select :last_tokens)::bigint[],
  keys_away => (select :keys_away)::bigint[])}

select * from summary
