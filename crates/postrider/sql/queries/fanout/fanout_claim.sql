-- Fan-out of a batch, first part: claims events by deleting their owed rows. The caller holds the
-- routing lock in share mode.
-- $1 lower bound of seq, $2 maximum events, $3 clock shift in microseconds.
-- Index: owed_pkey from the bound. Nothing to claim: one row of zeros.
with claimed as materialized (
  select o.ctid as place from {schema}.owed o
  where o.seq > $1
  order by o.seq
  limit (select least($2, r.batch_max) from {schema}.routing r)
  for no key update skip locked
), taken as (
  -- An owed row is never updated and is locked here, so its ctid is stable.
  delete from {schema}.owed o where o.ctid = any(array(select place from claimed))
  returning o.seq, o.occurred_at
), held_back as not materialized (
  -- No subscription is ordered here.
  select null::bigint as seq where false
),
