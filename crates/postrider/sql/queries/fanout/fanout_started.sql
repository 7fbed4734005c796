-- Fan-out, last part: the summary and the lease of any started jobs, which `lease_jobs` reads after
-- the commit. Always one row.
select answer.*, (select token from leased) as lease_token from answer
