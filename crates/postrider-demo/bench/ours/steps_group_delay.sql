-- The seconds from the end of the group's last job to its event.
select extract(epoch from e.occurred_at - (select max(finished_at) from {schema}.job_history))::float8
from {schema}.event e where e.type = 'group.finished'
