-- Lists the tenants of the jobs that some receipts name. A pull client gets a *receipt* with each
-- job, and sends it back to report the job's outcome.
--
-- Parameters:
--   :job_ids  bigint[]
--
-- Indexes: those of `find_job`, one probe per job. No row: none of the jobs exists any more.
select distinct j.tenant::text as tenant
from unnest(:job_ids) asked(id)
cross join lateral {find_job(id => asked.id)} j
