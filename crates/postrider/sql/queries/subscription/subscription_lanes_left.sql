-- Narrows a pending lane change to the jobs that have not moved yet. Only for deliveries: an
-- enqueued job may commit long after its id was drawn, and must be found by rescanning.
-- $1 subscription, $2 last id of the change, $3 last unmoved id. Index: subscription_pkey.
update {schema}.subscription s set lanes_change_up_to = $3
where s.id = $1 and s.lanes_change_up_to = $2 and s.source = 'events'
