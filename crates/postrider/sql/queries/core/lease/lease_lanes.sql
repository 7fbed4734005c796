-- Returns two arrays: the `lanes` of some leases, and in `emptied` the tokens of those of the
-- leases that have no job left.
--
-- The caller frees the slots of the lanes, and then deletes only the emptied leases. The others
-- must stay: a job that another transaction is settling or rescuing may end after its lane was
-- freed, and only its lease leads the next rescue to that lane.
--
-- This is separate from `rescue_jobs`, because the lists may be too long to send under locks.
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
