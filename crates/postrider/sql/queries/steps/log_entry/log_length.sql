-- Reads the number of the last entry of a job's log.
--
-- Parameters:
--   :job_id  bigint
--
-- Index: an_entry_is_numbered_once. Always one row.
select coalesce(max(e.number), 0) as length from {schema}.log_entry e where e.job_id = :job_id
