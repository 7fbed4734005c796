-- A group's id.
--
-- Parameters:
--   :name    text
--   :tenant  text
--
-- Index: a_group_name_is_unique. No row: there is no such group.
select g.id from {schema}.job_group g where g.name = :name and g.tenant = :tenant
