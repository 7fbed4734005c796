-- Sets or removes a backlog limit.
--
-- Parameters:
--   :scope        text
--   :name         text
--   :backlog_max  integer  the limit, or null to remove it
--
-- Always one row.
select {schema}.limit_backlog(:scope, :name, :backlog_max) as result
