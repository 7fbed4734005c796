-- Tries to make a session the owner of a stream, or stores a new rank if it is the owner already.
-- The *rank* says how well its engine suits, and a higher one takes the stream over.
-- `functions/core/order/streams.sql` has the rules.
--
-- Parameters:
--   :session       uuid
--   :subscription  integer
--   :rank          smallint
--
-- Indexes: stream_pkey, session_pkey, lease_pkey.
--
-- Always one row:
--   is_owner    whether the session owns the stream now
--   is_clear    whether the owner may start jobs, because none of an earlier owner still runs
--   owner_rank  the rank of the owner, whoever that is
--   last_token  a lower bound for the tokens of the leases that are created from now on
select (t.session_id = :session and t.rank is not null) is true as is_owner,
  {is_clear(stream => t)} as is_clear,
  t.rank as owner_rank,
  -- A lease's token is the time of its creation in milliseconds, times 4096, plus a smaller number.
  -- This is the lowest token of a second ago.
  (date_part('epoch', clock_timestamp()) * 1000 - 1000)::bigint * 4096 as last_token
from {schema}.bid_for_stream(:session, :subscription, :rank) t
