-- Gives a failing or poisoned event fresh attempts, starting now.
-- $1 seq, $2 clock shift in microseconds.
-- Index: fanout_failure_pkey. No row: the event is neither failing nor poisoned, or is held for its tenant's move.
update {schema}.fanout_failure x
set attempts = 0, retry_at = now() + $2 * interval '1 microsecond', poisoned_at = null,
  is_behind = false
where x.seq = $1 and (x.is_behind or x.retry_at is distinct from 'infinity')
returning x.seq
