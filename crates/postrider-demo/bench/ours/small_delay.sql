-- The median time from the commit of a small tenant's event to the start of its job, in milliseconds.
select coalesce(percentile_cont(0.5) within group (
  order by extract(epoch from h.started_at - e.occurred_at) * 1000), 1000000)::float8
from {schema}.job_history h join {schema}.event e on e.seq = h.event_seq
where h.tenant = 'small'
