-- Lists a page of the jobs that match a filter, newest first. `job_filter` declares the parameters,
-- and `job_list` gives `page` and names the indexes.
--
-- No row: no job matches.
with {job_list}

{job_summaries(jobs => page)}
