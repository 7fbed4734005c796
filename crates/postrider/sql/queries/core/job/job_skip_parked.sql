-- Notes that an operator has skipped the discarded job for which a key is *parked*, which means
-- that the key's later jobs wait for the operator.
--
-- Parameters:
--   :id  bigint  the job
--
-- Index: the primary key of job_discarded. The result means nothing.
select {schema}.skip_parked_job(:id)
