-- Answers a follower's requests about jobs, as JSON. A request without news gets no answer.
--
-- Parameters:
--   :requests   text  JSON
--   :announces  text  a boolean: whether to notify the engines that somebody follows jobs
select {schema}.follow_jobs(:requests::jsonb, :announces::boolean)::text
