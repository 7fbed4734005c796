-- Counts the finished jobs whose retry needs a warning: the later jobs of their key have not waited
-- for them, they have expired, or something has taken their place.
--
-- Takes:
--   {job}  a row of `job_history` that has not completed
--
-- Gives the aggregates `out_of_order`, `expired` and `superseded`.
count(*) filter (where {has_key_gone_on(job => {job})}) as out_of_order,
count(*) filter (where {reason_of(job => {job})} = 'expired') as expired,
count(*) filter (where {reason_of(job => {job})} in ('replaced', 'obsolete')) as superseded
