-- Returns the counts of a group as JSON, or null if there is no such group.
--
-- Parameters:
--   :name    text
--   :tenant  text
select (select to_json(s) from {schema}.group_status(:name, :tenant) s)::text
