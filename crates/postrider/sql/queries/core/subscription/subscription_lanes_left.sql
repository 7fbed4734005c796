-- After a subscription's lanes were redefined, its jobs up to the id `lanes_change_up_to` must move
-- to their new lanes. This lowers that id, so that the next scan leaves out jobs that have moved.
--
-- It does nothing for a job kind: an enqueued job may commit long after its id was drawn, and must
-- be found by rescanning.
--
-- Parameters:
--   :subscription_id  integer
--   :up_to_id         bigint   the last job id of the change
--   :last_left_id     bigint   no job after this id is left to move
--
-- Index: subscription_pkey. Returns nothing.
update {schema}.subscription s
set lanes_change_up_to = :last_left_id
where s.id = :subscription_id
  and s.lanes_change_up_to = :up_to_id
  and s.source = 'events'
