-- Endpoints that are failing, or were disabled for it. `percent` is the last warning about the grace
-- period. `is_lasting` excludes a brief outage, and a stray failure with no later attempt.
-- $1 maximum rows of each, $2 clock shift in microseconds, $3 tenant or null for any.
-- Indexes: endpoint_given_up, endpoint_failing.
(select n.id, n.url, n.label, n.tenant, n.disabled_reason as reason, 100::smallint as percent,
  null::bigint as lasts_ms, true as is_lasting
from {schema}.endpoint n where n.is_given_up and n.disabled_at is not null and ($3 is null or n.tenant = $3)
order by n.disabled_at desc limit $1)
union all
(select n.id, n.url, n.label, n.tenant, n.last_error, n.warned_percent, (extract(epoch from f.lasts) * 1000)::bigint,
  n.warned_percent > 0 or n.failures >= 3 and f.lasts > interval '5 minutes' as is_lasting
from {schema}.endpoint n
cross join lateral (select now() + $2 * interval '1 microsecond' - n.failing_since as lasts) f
where n.failing_since is not null and n.disabled_at is null and ($3 is null or n.tenant = $3)
order by is_lasting desc, n.failing_since limit $1)
