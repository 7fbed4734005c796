-- Finds one of these jobs whose lock somebody waits for, and the backend that holds it.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Index: job_pkey. No row: no such job was found.
with lock as materialized (
  select l.transactionid, l.granted, l.pid from pg_locks l where l.locktype = 'transactionid'
)

select j.id, holder.pid
from {schema}.job j
join lock holder on holder.transactionid = j.xmax and holder.granted
where j.id = any(:ids) and j.xmax in (select l.transactionid from lock l where not l.granted)
order by j.id desc
limit 1
