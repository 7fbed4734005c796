-- Notes that an operator has skipped the discarded job for which a key is parked.
--
-- Parameters:
--   :id  bigint  the job
--
-- Index: the primary key of job_discarded. Its rows mean nothing.
select {schema}.skip_parked_job(:id)
