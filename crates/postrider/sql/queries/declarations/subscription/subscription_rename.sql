-- Renames a subscription or job kind. The caller holds the routing lock.
--
-- Parameters:
--   :id        integer
--   :name      text     the new one, which must be free
--   :settings  jsonb    sealed under the new name
select {schema}.rename_subscription(:id, :name, :settings)
