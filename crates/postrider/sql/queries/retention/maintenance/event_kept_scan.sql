-- Finds the expired events in the default partition that no replay needs, and that are no longer
-- pinned: not owed or failing, and without an unfinished or retryable job. Also finds the fan-out
-- records in their default partition whose event is gone. `event_kept_forget` deletes both.
--
-- Parameters:
--   :rows_max  bigint  the most events, and the most fan-out records
--
-- Always one row: the `seqs` and `times` of the events, or nulls if nothing is found. The default
-- partitions are small, but unless they are empty this reads all of job and job_discarded.
with
-- The expired events that nothing pins. Their own retention is looked up only if rules exist that
-- make it differ by type.
unpinned as materialized (
  select e.seq, e.occurred_at
  from {schema}.event_default e, {schema}.retention_range() r
  where e.occurred_at < {now} - r.shortest
    and (r.shortest = r.longest or e.occurred_at < {now} - {schema}.retention_of(e.type))
    and not exists (select from {schema}.owed o where o.seq = e.seq)
    and not exists (select from {schema}.fanout_failure f where f.seq = e.seq)
    and not exists (
      select from {schema}.job j where j.event_seq = e.seq and j.event_occurred_at = e.occurred_at)
    and not exists (
      select from {schema}.job_discarded h
      join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
      where h.event_seq = e.seq and h.event_occurred_at = e.occurred_at)
    and not {schema}.replay_needs(e.occurred_at, e.occurred_at + interval '1 microsecond')
  limit :rows_max
),

-- The fan-out records whose event was dropped with its partition.
orphaned as materialized (
  select f.seq, f.occurred_at
  from {schema}.fanout_default f, {schema}.retention_range() r
  where f.occurred_at < {now} - r.shortest
    and not exists (
      select from {schema}.event e where e.seq = f.seq and e.occurred_at = f.occurred_at)
  limit :rows_max
)

select array_agg(o.seq) as seqs, array_agg(o.occurred_at) as times
from (select * from unpinned union select * from orphaned) o
