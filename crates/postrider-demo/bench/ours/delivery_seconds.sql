-- Seconds from the start of the latest engine, before its first fan-out, to the last completion.
select extract(epoch from max(finished_at) - (select max(started_at) from {schema}.session))::float8
from {schema}.job_history where state = 'completed'
