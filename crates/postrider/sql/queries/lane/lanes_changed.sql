-- Every job is in its new lane: they may start. $1 subscription, $2 the last id of the change.
update {schema}.subscription s set lanes_change_up_to = null
where s.id = $1 and s.lanes_change_up_to = $2
