-- For each job in a row of a batched subscription, the id of its key's lane, in the order of
-- `jobs_in_row`. These ids tell the keys apart, whether or not the lanes exist. If the row does not
-- store them, they are computed from the events.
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
