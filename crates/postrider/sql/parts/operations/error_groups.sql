-- Lists groups of similar errors, largest first. A group whose errors all have the same first line
-- shows that line as its pattern.
--
-- Takes:
--   {groups}  the CTE that `similar_errors` gives
--   {jobs}    the jobs that were grouped, which are counted as `scanned`
--
-- Gives a query with a row for each group. `jobs` is its size, and `job_id` and `error` are those
-- of its newest job. `similar_errors` explains `pattern`.
select s.name as subscription, g.jobs, g.job_id, g.error, coalesce(g.line, g.pattern) as pattern,
  (select count(*) from {jobs}) as scanned
from {groups} g
join {schema}.subscription s on s.id = g.subscription_id
order by g.jobs desc, g.job_id desc
