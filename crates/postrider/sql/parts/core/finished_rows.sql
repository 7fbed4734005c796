-- The rows of `job_history`, with the further columns of `job` that `shown_columns` names.
-- A row may be a batch: to list jobs, use `find_job`, `job_list` or `job_chunk`.
--
-- Gives a subquery, which the planner merges into the query around it.
(select h.*, null::timestamptz as due_at, null::timestamptz as cancel_requested_at
 from {schema}.job_history h)
