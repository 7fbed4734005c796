-- The lane limit and batch size of each subscription. The rollback releases the table's lock.
savepoint reading;
select id, name, case when lane_on_failure is null then lane_running_max end, {batch_max}
from {schema}.subscription;
rollback to reading;
release reading;
