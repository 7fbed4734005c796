-- Lists the jobs that pulls have taken together, including those that have been settled since.
--
-- Parameters:
--   :tokens  bigint[]  of the leases
--
-- Index: lease_pkey. No row: the lease has ended.
select l.job_ids from {schema}.lease l where l.token = any(:tokens)
