-- Notes that a job does not have the value that its handler returned after `complete`, if so.
--
-- Parameters:
--   :job_id    bigint
--   :returned  text    JSON
--
-- Always one row.
select {schema}.note_dropped_output(:job_id, :returned) as is_dropped
