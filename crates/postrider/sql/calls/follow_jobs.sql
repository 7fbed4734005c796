-- Returns the answers to a follower's requests that have news, as JSON.
--
-- Parameters:
--   :requests   text  JSON
--   :announces  text  a boolean
select {schema}.follow_jobs(:requests::jsonb, :announces::boolean)::text
