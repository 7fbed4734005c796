-- Takes jobs out of their batches, before a statement of the same transaction changes them.
-- $1 job ids, $2 their tokens or null for any, $3 whether those of one batch stay together.
-- Index: job_batches. Always one row: the jobs that were in a batch, which are now locked.
select {schema}.split_off($1, $2, $3, true) as ids
