-- Events in the default partition that are over their retention and that nothing needs any longer,
-- with what became of them: neither owed nor failing, without an unfinished job and without one
-- that can be sent again. $1 most rows of each, $2 clock shift in microseconds. One row, with nulls
-- when there is none. The default partitions hold few rows; while they hold any, this reads the
-- whole of job and job_discarded.
with over as materialized (
  select e.seq, e.occurred_at
  from {schema}.event_default e, {schema}.setting s
  where e.occurred_at < now() + $2 * interval '1 microsecond' - s.event_retention
    and not exists (select from {schema}.owed o where o.seq = e.seq)
    and not exists (select from {schema}.fanout_failure f where f.seq = e.seq)
    and not exists (
      select from {schema}.job j where j.event_seq = e.seq and j.event_occurred_at = e.occurred_at)
    and not exists (
      select from {schema}.job_discarded h
      join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
      where h.event_seq = e.seq and h.event_occurred_at = e.occurred_at)
  limit $1
), alone as materialized (
  -- Their event went with its day.
  select f.seq, f.occurred_at
  from {schema}.fanout_default f, {schema}.setting s
  where f.occurred_at < now() + $2 * interval '1 microsecond' - s.event_retention
    and not exists (
      select from {schema}.event e where e.seq = f.seq and e.occurred_at = f.occurred_at)
  limit $1
)
select array_agg(o.seq) as seqs, array_agg(o.occurred_at) as times
from (select * from over union select * from alone) o
