-- Writes an audit entry in the transaction of the change.
-- $1 actor, $2 interface, $3 action, $4 target, $5 clock shift in microseconds.
-- No row: the transaction has not changed anything.
insert into {schema}.audit (at, actor, via, action, target)
select clock_timestamp() + $5 * interval '1 microsecond', $1, $2, $3, $4
where pg_current_xact_id_if_assigned() is not null
returning id
