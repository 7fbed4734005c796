-- Lists the endpoints that are failing, or were disabled for failing. `percent` is the part of the
-- grace period that had passed at the last warning. `is_lasting` is false for a brief outage, and
-- for a stray failure with no later attempt.
--
-- Parameters:
--   :limit   bigint  the maximum number of disabled endpoints, and of failing ones
--   :tenant  text    one tenant, or null for all
--
-- Indexes: endpoint_given_up, endpoint_failing.
(
  select n.id, n.url, n.label, n.tenant, n.disabled_reason as reason, 100::smallint as percent,
    null::bigint as lasts_ms, true as is_lasting
  from {schema}.endpoint n
  where n.is_given_up
    and n.disabled_at is not null
    and (:tenant is null or n.tenant = :tenant)
  order by n.disabled_at desc limit :limit
)

union all

(
  select n.id, n.url, n.label, n.tenant, n.last_error, n.warned_percent,
    (extract(epoch from f.lasts) * 1000)::bigint,
    n.warned_percent > 0 or n.failures >= 3 and f.lasts > interval '5 minutes' as is_lasting
  from {schema}.endpoint n
  cross join lateral (select {now} - n.failing_since as lasts) f
  where n.failing_since is not null
    and n.disabled_at is null
    and (:tenant is null or n.tenant = :tenant)
  order by is_lasting desc, n.failing_since limit :limit
)
