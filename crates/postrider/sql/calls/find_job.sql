-- Returns the id of the newest job with a key, or null.
--
-- Parameters:
--   :kind    text
--   :key     text
--   :tenant  text
select {schema}.find_job(:kind, :key, :tenant)::text
