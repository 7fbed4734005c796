-- Reads the events of the rows that `stream_jobs` reads, in the columns of `lease_events`. An event
-- that several streams get is read once.
--
-- Parameters:
--   :session        uuid
--   :subscriptions  integer[]
--   :last_tokens    bigint[]   the latest lease that the owner has received of each
--
-- Indexes: lease_pkey, job_pkey, event_is_one of the day's partition. No row: nothing was leased.
select {event_columns(event => e)}
from {schema}.stream_events(:session, :subscriptions, :last_tokens) e
