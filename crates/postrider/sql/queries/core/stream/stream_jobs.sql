-- Reads the rows that a fan-out has leased to the owner of some streams, each with its policy. It
-- is sent together with the fan-out, and runs after its commit, so it need not know the new leases.
--
-- Parameters:
--   :session        uuid
--   :subscriptions  integer[]
--   :last_tokens    bigint[]   the latest lease that the owner has received of each
--
-- Indexes: lease_pkey, job_pkey, subscription_pkey. No row: nothing was leased.
-- Frequent: keeps its plan behind a pooler.
select {lease_batch_columns(row => j, with_keys => true)},
  s.max_attempts, s.backoff, s.timeout_ms, s.lane_on_failure, s.former_names, true as is_batched
from (
  {stream_rows(
    session => :session,
    subscriptions => (select :subscriptions)::integer[],
    after => (select :last_tokens)::bigint[])}) j
cross join lateral (select * from {schema}.subscription s where s.id = j.subscription_id offset 0) s
