-- The lane of each job's key in a row of a batched subscription, in the order of `jobs_in_row`. Its
-- id tells the keys apart, whether or not that lane exists.
--
-- Takes:
--   {row}  the alias of a row of `job`
--
-- Gives a bigint[].
coalesce(
  {row}.key_lanes,
  {schema}.key_lanes_of_events(
    {row}.subscription_id,
    coalesce(({row}.batch).seqs, array[{row}.event_seq]),
    coalesce(({row}.batch).times, array[{row}.event_occurred_at])))
