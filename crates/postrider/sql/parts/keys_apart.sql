-- Finds out which keys of a batched subscription are set apart: their own lane has a job or a hold.
-- Usually no key is, which two probes show.
--
-- Takes:
--   {keys}          rows with a distinct `key_hash`
--   {subscription}
--   {at}            the claim's time
--
-- Gives a query for the `key_hash` of those keys. Indexes: job_place_in_lane, lane_pkey.
select k.key_hash
from {keys} k
where (
    exists (
      select from {schema}.job j
      where j.place is not null and j.lane_id between {schema}.own_lane({subscription}, 0)
        and {schema}.own_lane({subscription}, 2147483647))
    or exists (
      select from {schema}.lane l where l.subscription_id = {subscription} and l.held is not null))
  and (
    (select true from {schema}.job j
      where j.lane_id = {schema}.own_lane({subscription}, k.key_hash) and j.place is not null
      limit 1)
    or (select l.held_until > {at} from {schema}.lane l
      where l.id = {schema}.own_lane({subscription}, k.key_hash)))
