-- Writes an audit entry in the transaction of the change.
--
-- Parameters:
--   :actor   text
--   :via     text  the interface that the actor used
--   :action  text
--   :target  text
--
-- No row: the transaction has not changed anything.
insert into {schema}.audit (at, actor, via, action, target)
select clock_timestamp() + :clock_shift * interval '1 microsecond', :actor, :via, :action, :target
where pg_current_xact_id_if_assigned() is not null
returning id
