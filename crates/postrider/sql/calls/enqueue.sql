-- Enqueues a job without headers, which works on schema 56 too.
--
-- Returns the id and the result, separated by a space. They are taken from the row's text,
-- `(7,inserted)`, because a function in FROM costs more to set up.
select translate({schema}.enqueue(
  {job_options})::text, ',()', ' ')
