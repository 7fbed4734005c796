-- Checks whether the groups of some calls above `:after_id` have finished.
--
-- Parameters:
--   :after_id  bigint
--
-- Always one row: the id above which to continue.
select {schema}.finish_groups(:after_id) as after
