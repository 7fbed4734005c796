-- Gives an attempt back to events that were not at fault for a failed fan-out.
--
-- Parameters:
--   :seqs  bigint[]
--
-- Index: fanout_failure_pkey.
update {schema}.fanout_failure f
set attempts = greatest(f.attempts - 1, 0)
where f.seq = any(:seqs) and f.poisoned_at is null
