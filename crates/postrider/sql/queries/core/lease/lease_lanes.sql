-- Finds the lanes of leases, whose slots must be freed before the leases are deleted, and the
-- leases that have no job left. Only those may be deleted afterwards: a job that another
-- transaction is settling or rescuing may end after its lane was freed, and only the lease leads
-- the next rescue to that lane.
--
-- This is separate from the rescue, because the lists may be too long to send under locks.
--
-- Parameters:
--   :tokens  bigint[]  the leases
--
-- Indexes: lease_pkey, job_pkey. Always one row.
-- Frequent: keeps its plan behind a pooler.
select
  array(
    select distinct u.id
    from {schema}.lease l
    cross join unnest(l.lane_ids) u(id)
    where l.token = any(:tokens)) as lanes,
  array(
    select l.token
    from {schema}.lease l
    where l.token = any(:tokens)
      and not exists (
        select from unnest(l.job_ids) h(id)
        cross join lateral (select j.lease_token from {schema}.job j where j.id = h.id limit 1) j
        where j.lease_token = l.token)) as emptied
