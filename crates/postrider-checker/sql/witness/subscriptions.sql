-- The lane limit and batch size of each subscription, and whether it is pipelined. The rollback
-- releases the table's lock.
savepoint reading;
select id, name, case when lane_on_failure is null then lane_running_max end, {batch_max}, {is_pipelined}
from {schema}.subscription;
rollback to reading;
release reading;
