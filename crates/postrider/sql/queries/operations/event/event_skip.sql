-- Marks a failing or poisoned event as fanned out, without jobs. The caller holds the routing lock
-- in share mode, as for a fan-out.
--
-- Parameters:
--   :seq  bigint
--
-- Index: fanout_failure_pkey.
-- No row: the event is neither failing nor poisoned, or belongs to a held tenant.
with gone as (
  delete from {schema}.fanout_failure x
  -- Leaves out the events of a held tenant. Their `retry_at` is infinite, like that of an event
  -- that waits behind a failed one of its key, but `is_behind` is false.
  where x.seq = :seq and (x.is_behind or x.retry_at is distinct from 'infinity')
  returning x.seq, x.occurred_at
)
insert into {schema}.fanout (
  seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids
)
select g.seq, g.occurred_at, {now}, (select version from {schema}.routing), true, '{}', '{}'
from gone g
returning seq
