-- Lists the retention rules by glob. The default comes last, under the glob `**`.
select r.glob, (extract(epoch from r.retention) * 1000)::bigint as retention_ms
from (
  select glob, retention
  from {schema}.retention_rule
  union all
  select '**', event_retention
  from {schema}.setting) r
order by r.glob = '**', r.glob
