-- Handles the next wake-ups of groups, and finishes the groups whose members have all ended.
--
-- Parameters:
--   :after_id  bigint  the `after` of the previous call, or 0
--
-- Always one row: the id above which to continue.
select {schema}.finish_groups(:after_id) as after
