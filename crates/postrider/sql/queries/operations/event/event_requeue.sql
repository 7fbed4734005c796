-- Gives a failing or poisoned event fresh attempts, starting now.
--
-- Parameters:
--   :seq  bigint
--
-- Index: fanout_failure_pkey.
-- No row: the event is neither failing nor poisoned, or belongs to a held tenant.
update {schema}.fanout_failure x
set attempts = 0,
  retry_at = {now},
  poisoned_at = null,
  is_behind = false
-- Leaves out the events of a held tenant. Their `retry_at` is infinite, like that of an event that
-- waits behind a failed one of its key, but `is_behind` is false.
where x.seq = :seq and (x.is_behind or x.retry_at is distinct from 'infinity')
returning x.seq
