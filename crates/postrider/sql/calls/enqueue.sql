-- Enqueues a job without headers. It names no parameter `headers`, so it also works on schema
-- version 56, whose `enqueue` has none.
--
-- Returns the id and the result, separated by a space. `translate` makes that from the text of the
-- returned row, such as `(7,inserted)`, because a function in FROM costs more to set up.
select translate({schema}.enqueue(
  {job_options})::text, ',()', ' ')
