-- Ends a change of lanes once every job is in its new lane, which lets the jobs start. Has no
-- effect if another change has begun.
--
-- Parameters:
--   :subscription_id  integer
--   :up_to_id         bigint   the last job id of the change
--
-- Index: subscription_pkey. Returns nothing.
update {schema}.subscription s
set lanes_change_up_to = null
where s.id = :subscription_id and s.lanes_change_up_to = :up_to_id
