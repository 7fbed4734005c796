-- Finds one of some jobs whose row lock somebody waits for, and the backend that holds the lock. A
-- worker whose settle is slow runs this, to name the cause in a warning.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Index: job_pkey. No row: no such job was found.
with transaction_locks as materialized (
  select l.transactionid, l.granted, l.pid
  from pg_locks l
  where l.locktype = 'transactionid'
)

-- A row's `xmax` is the transaction that has locked it. Whoever waits for the row waits for the
-- lock on that transaction's id.
select j.id, holder.pid
from {schema}.job j
join transaction_locks holder on holder.transactionid = j.xmax and holder.granted
where j.id = any(:ids)
  and j.xmax in (select l.transactionid from transaction_locks l where not l.granted)
order by j.id desc
limit 1
