-- Claims due jobs of one batched subscription with order, and puts them under one new lease.
-- `functions/core/order/key_lanes.sql` explains how. A lane's *turn* is the time from which a claim
-- may serve it; see `claim_lanes`.
--
-- Parameters:
--   :session        uuid         the session that claims
--   :subscriptions  integer[]    those that the process handles
--   :jobs_max       integer      the most jobs to claim
--   :surplus        integer      how many more may be claimed, so that the first batch stays whole
--   :scan_bound     timestamptz  the earliest turn to look for
--   :may_pipeline   integer[]    the subscriptions whose consumer can take several jobs of a key
--   :last_token     bigint       for the owner of a stream, the latest lease that it has received
--   :keys_away      bigint[]     for that owner, the lanes of the keys of which it wants no jobs
--
-- Indexes: lane_turn, job_place_in_lane. The backlog behind a lane's first jobs is never read.
--
-- Always one row, like that of `claim_lanes`, except that `more` is 0. `lease_token` is null if no
-- job was claimed. `has_series` says whether the lease may contain a series: several consecutive
-- jobs of one key. `lease_batches` reads the jobs after the commit.
-- Frequent: keeps its plan behind a pooler.
with
-- Gives the CTEs `pick`, the chosen subscription, and `moment`, the claim's time.
{pick_lanes(
  session => :session,
  subscriptions => :subscriptions,
  scan_bound => :scan_bound,
  which => s.batch_max is not null)},

-- `claim_by_key` does the claim itself, in the chosen subscription. Its two boolean arguments say
-- whether it may take a series, and whether the subscription delivers to a sink.
claimed as materialized (
  select c.lease_token, c.next_turn_at, r.has_series, s.max_attempts, s.backoff, s.timeout_ms,
    s.lane_on_failure, s.former_names
  from {schema}.subscription s
  cross join lateral (select s.is_pipelined is true and s.id = any(:may_pipeline) as has_series) r
  cross join {schema}.claim_by_key(
    :session, s.id, :jobs_max, :surplus, r.has_series, s.sink not in ('handler', 'pull'),
    (select turn_at from pick), (select at from moment), :last_token, :keys_away) c
  where s.id = (select id from pick)
)

-- `has_more` and `next_turn_us` tell the worker when to claim again. `with_turn > 1` means that
-- other subscriptions have a turn too. The worker then claims again at once if this claim got jobs.
-- If it got none, the worker waits 5 ms, because the next claim might pick the same subscription.
select (p.with_turn > 1 and c.lease_token is not null or c.next_turn_at <= m.at) is true
    as has_more,
  p.first_turn_at as turn_at,
  0::bigint as more,
  least(
    ({next_turn_us(subscriptions => :subscriptions, after => m.at)}),
    (extract(epoch from c.next_turn_at - m.at) * 1000000)::bigint,
    case when p.with_turn > 1 then 5000 end) as next_turn_us,
  c.lease_token, c.has_series, c.max_attempts, c.backoff, c.timeout_ms, c.lane_on_failure,
  c.former_names, true as is_batched
from moment m
left join pick p on true
left join claimed c on true
