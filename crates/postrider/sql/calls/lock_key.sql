-- Locks a key until the transaction ends, and returns the key.
--
-- Parameters:
--   :key     text
--   :tenant  text
select {schema}.lock_key(:key, :tenant)
