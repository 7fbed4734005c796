-- Deletes a schedule, and returns as JSON whether there was one.
--
-- Parameters:
--   :kind    text
--   :key     text
--   :tenant  text
select {schema}.delete_schedule(:kind, :key, :tenant)::text
