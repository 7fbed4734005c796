-- Notes that of a subscription whose jobs change their lanes, those behind an earlier one are in place: nobody
-- has to look at them again. $1 subscription, $2 the last id of the change, $3 the last that was left over.
-- Index: subscription_pkey. Only for deliveries: a job that was enqueued may be committed long after its id
-- was drawn, and is found by looking again.
update {schema}.subscription s set lanes_change_up_to = $3
where s.id = $1 and s.lanes_change_up_to = $2 and s.source = 'events'
