-- Locks lanes in the order of their ids, before lanes_free in the same transaction: what that reads
-- is then as new as the lanes are. $1 lanes. Index: lane_pkey. One row, since it is sent under the locks.
select count(*) as locked from (
  select l.id from {schema}.lane l where l.id = any($1) order by l.id for no key update) l
