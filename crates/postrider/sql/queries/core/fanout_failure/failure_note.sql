-- Records the error of an attempt to fan out an event. After its last attempt the event is
-- *poisoned*: it is not tried again until an operator requeues it. Returns whether it is poisoned.
--
-- Parameters:
--   :seq           bigint
--   :attempt       integer  the attempt's number, which fences off a stale attempt
--   :error         text
--   :attempts_max  integer
--
-- Index: fanout_failure_pkey. No row: the attempt is stale.
update {schema}.fanout_failure f
set last_error = :error,
  retry_at = case when f.attempts >= :attempts_max then null else f.retry_at end,
  poisoned_at = case when f.attempts >= :attempts_max then {now} end
where f.seq = :seq and f.attempts = :attempt and f.poisoned_at is null
returning f.poisoned_at is not null as poisoned
