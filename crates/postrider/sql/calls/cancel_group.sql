-- Cancels a group, and returns the result as JSON.
--
-- Parameters:
--   :name    text
--   :tenant  text
select to_json({schema}.cancel_group(:name, :tenant))::text
