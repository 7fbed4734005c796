-- Finds the rows of `job` that are leased to the owner of some streams, and that the owner has not
-- read yet.
--
-- Takes:
--   {session}
--   {subscriptions}  an integer[]
--   {after}          a bigint[]: for each stream, the latest lease that the owner has received
--
-- Gives a query for rows of `job`. Indexes: lease_pkey, job_pkey.
select j.*
from (select unnest({subscriptions}) as id, unnest({after}) as token) w
cross join lateral (
  {stream_leases(session => {session}, subscription => w.id, after => w.token)}
  offset 0) l
cross join lateral (
  select *
  from {schema}.job j
  where j.id = any(l.job_ids) and j.lease_token = l.token
  offset 0) j
