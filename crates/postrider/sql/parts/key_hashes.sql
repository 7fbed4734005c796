-- The hash of each job's key in a row of a batched subscription, in the order of `jobs_in_row`.
--
-- Takes:
--   {row}  the alias of a row of `job`
--
-- Gives an integer[].
coalesce(
  {row}.key_hashes,
  {schema}.key_hashes_of_events(
    {row}.subscription_id,
    coalesce(({row}.batch).seqs, array[{row}.event_seq]),
    coalesce(({row}.batch).times, array[{row}.event_occurred_at])))
