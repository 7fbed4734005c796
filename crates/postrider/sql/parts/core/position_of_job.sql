-- Finds the position of a job with its token in the arrays of a settle. An id may occur several
-- times there, with different tokens.
--
-- `width_bucket(x, ids)` counts the ids up to x by a binary search, which unlike a join costs
-- nothing to set up. Its results for `id - 1` and for `id` enclose the positions of this id, and
-- the token is looked for in that slice.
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
