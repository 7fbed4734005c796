-- Lists the endpoints that are failing, or were disabled for failing. An endpoint is disabled once
-- it has failed for a grace period, and `percent` is the part of that period that had passed at the
-- last warning. `lasts_ms` is how long it has failed, or null if it is disabled. `is_lasting` is
-- false for a brief outage, and for a stray failure with no later attempt.
--
-- Parameters:
--   :limit   bigint  the maximum number of disabled endpoints, and of failing ones
--   :tenant  text    one tenant, or null for all
--
-- Indexes: endpoint_given_up, endpoint_failing.
(
  select e.id, e.url, e.label, e.tenant, e.disabled_reason as reason, 100::smallint as percent,
    null::bigint as lasts_ms, true as is_lasting
  from {schema}.endpoint e
  where e.is_given_up
    and e.disabled_at is not null
    and (:tenant is null or e.tenant = :tenant)
  order by e.disabled_at desc limit :limit
)

union all

(
  select e.id, e.url, e.label, e.tenant, e.last_error, e.warned_percent,
    (extract(epoch from outage.lasts) * 1000)::bigint,
    e.warned_percent > 0 or (e.failures >= 3 and outage.lasts > interval '5 minutes') as is_lasting
  from {schema}.endpoint e
  cross join lateral (select {now} - e.failing_since as lasts) outage
  where e.failing_since is not null
    and e.disabled_at is null
    and (:tenant is null or e.tenant = :tenant)
  order by is_lasting desc, e.failing_since limit :limit
)
