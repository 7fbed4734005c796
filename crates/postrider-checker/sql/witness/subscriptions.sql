-- The lane limit and batch size of each subscription, whether it is pipelined, and whether it has
-- a sink. The rollback releases the table's lock.
savepoint reading;
select id, name, case when lane_on_failure is null then lane_running_max end, {batch_max}, {is_pipelined},
  sink not in ('handler', 'pull')
from {schema}.subscription;
rollback to reading;
release reading;
