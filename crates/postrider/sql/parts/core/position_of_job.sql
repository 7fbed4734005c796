-- Finds a job with its token among the results of a settle. `width_bucket` is a binary search,
-- which unlike a join costs nothing to set up. An id may repeat with other tokens.
--
-- Takes:
--   {id}      the job
--   {token}   its lease
--   {ids}     the jobs of the settle, a bigint[] in ascending order
--   {tokens}  the lease of each
--
-- Gives the position in these arrays, or null.
(width_bucket({id} - 1, {ids}) + array_position(
  ({tokens})[width_bucket({id} - 1, {ids}) + 1 : width_bucket({id}, {ids})], {token}))
