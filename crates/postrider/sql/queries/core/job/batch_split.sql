-- Takes jobs out of their batches, before a statement of the same transaction changes them.
--
-- Parameters:
--   :ids       bigint[]  the jobs
--   :tokens    bigint[]  the lease of each, or null for any
--   :together  boolean   whether those of one batch stay together in a row
--
-- Index: job_batches. Always one row: the jobs that were in a batch, which are now locked.
-- The last argument, `waits`, makes the function wait for a locked batch instead of skipping it.
select {schema}.split_off(:ids, :tokens, :together, true) as ids
