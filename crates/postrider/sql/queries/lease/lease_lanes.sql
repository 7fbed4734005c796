-- The lanes of leases whose jobs were taken back: their places are to be freed before the leases go. Apart from what
-- takes the jobs back, since they may be many and would be sent under its locks. $1 tokens. Index: lease_pkey.
select distinct u.id from {schema}.lease l cross join unnest(l.lane_ids) u(id) where l.token = any($1)
