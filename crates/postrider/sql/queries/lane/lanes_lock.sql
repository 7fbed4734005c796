-- Locks lanes in id order, so that the following lanes_free sees their latest state.
-- $1 lanes. Index: lane_pkey. Only one row, because the result is sent under the locks.
select count(*) as locked from (
  select l.id from {schema}.lane l where l.id = any($1) order by l.id for no key update) l
