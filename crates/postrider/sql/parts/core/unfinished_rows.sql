-- The rows of `job`, with the further columns of `job_history`, so that `shown_columns` reads both.
-- A row may be a batch: to list jobs, use `find_job`, `job_list` or `job_chunk`.
--
-- Gives a subquery, which the planner merges into the query around it.
(select j.*, null::timestamptz as finished_at, null::jsonb as output,
   (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id
 from {schema}.job j)
