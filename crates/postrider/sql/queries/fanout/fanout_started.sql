-- Fan-out, last part: the lease of the jobs that were started, if any, beside the answer. `lease_jobs` reads them
-- once this is committed. Always one row.
select answer.*, (select token from leased) as lease_token from answer
