-- Enqueues a job with headers.
--
-- Parameters:
--   :headers  text  JSON
--
-- Returns the id and the result, separated by a space, as `enqueue.sql` does.
select translate({schema}.enqueue(
  {job_options},
  headers => :headers::jsonb)::text, ',()', ' ')
