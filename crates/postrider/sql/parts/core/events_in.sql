-- Reads many events by their seqs and times. If they are recent and lie close together, one range
-- of the index is scanned, which costs a third of a probe for each. Otherwise `scattered_events`
-- looks them up.
--
-- Takes PL/pgSQL variables, which prune the partitions before the plan starts:
--   {seqs}      the events, in ascending order
--   {times}     the time of each
--   {first_at}  the earliest of these times
--   {last_at}   the latest
--
-- Gives a query with the columns of `event`, in no particular order.
-- Index: event_is_one of the day's partition.
with
-- The events are *close* if their range of seqs is at most about four times their number, and if
-- all are in the ten days whose partitions the plan contains.
span as not materialized (
  select {seqs}[1] as first_seq,
    {seqs}[cardinality({seqs})] as last_seq,
    {seqs}[cardinality({seqs})] - {seqs}[1] < 4 * cardinality({seqs}) + 32
      and {first_at} >= {schema}.planning_day(-7)
      and {last_at} < {schema}.planning_day(3) as is_close
)

select e.*
from span s, {schema}.event e
where s.is_close
  and e.seq between s.first_seq and s.last_seq
  -- A range without gaps has only wanted events.
  and (s.last_seq - s.first_seq < cardinality({seqs}) or e.seq in (select unnest({seqs})))
  and e.occurred_at between {first_at} and {last_at}
  and e.occurred_at >= {schema}.planning_day(-7)
  and e.occurred_at < {schema}.planning_day(3)

union all

select e.*
from span s, {schema}.scattered_events({seqs}, {times}) e
where not s.is_close
