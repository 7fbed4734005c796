-- Groups the errors of the newest jobs that match a filter. `job_filter` declares the parameters,
-- and `job_list` gives `page` and names the indexes.
--
-- The part `error_groups` describes the columns. No row: none of the jobs has an error.
with {job_list},

{similar_errors(jobs => page)}

{error_groups(groups => similar_errors, jobs => page)}
