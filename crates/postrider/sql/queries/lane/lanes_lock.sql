-- Locks lanes in id order, so that the following lanes_free sees their latest state.
-- $1 lanes. Index: lane_pkey. Only one row, because the result is sent under the locks.
-- See settle_gone for `(select $1)`.
select count(*) as locked from (
  select l.id from {schema}.lane l where l.id = any((select $1)::bigint[])
  order by l.id for no key update) l
