-- Bids for a stream, or renews the rank of its owner. `functions/core/order/streams.sql` has the
-- rules.
--
-- Parameters:
--   :session       uuid
--   :subscription  integer
--   :rank          smallint
--
-- Indexes: stream_pkey, session_pkey, lease_pkey. Always one row. Every later lease has a token
-- above `last_token`.
select (t.session_id = :session and t.rank is not null) is true as is_owner,
  {is_clear(stream => t)} as is_clear,
  t.rank as owner_rank,
  -- A lease's token is the time of its creation in milliseconds, times 4096, plus a smaller number.
  -- This is the lowest token of a second ago.
  (date_part('epoch', clock_timestamp()) * 1000 - 1000)::bigint * 4096 as last_token
from {schema}.bid_for_stream(:session, :subscription, :rank) t
