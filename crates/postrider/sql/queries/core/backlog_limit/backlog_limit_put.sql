-- Sets or removes a backlog limit.
--
-- Parameters:
--   :scope        text     'tenant' or 'type'
--   :name         text     the tenant or the type
--   :backlog_max  integer  the limit, or null to remove it
--
-- Always one row: 'set', 'removed', or 'not_found' if there was no limit to remove.
select {schema}.limit_backlog(:scope, :name, :backlog_max) as result
