-- Tells whether the value that a handler returned after `complete` differs from its job's output,
-- and notes that if so.
--
-- Parameters:
--   :job_id    bigint
--   :returned  text    JSON
--
-- Always one row.
select {schema}.note_dropped_output(:job_id, :returned) as is_dropped
