-- Adds requests to the counts of sources by outcome. A count starts again after a week without a
-- request of that outcome.
--
-- Parameters:
--   :outcomes  jsonb  an array of objects with `source`, `outcome`, `requests`, `reason` and `age`,
--                     which is the seconds since the last request
--
-- Indexes: the primary keys. The order of the rows keeps two processes from deadlocking.
insert into {schema}.source_outcome as o (source, outcome, requests, first_at, last_at, reason)
select s.name, n.outcome, n.requests, at, at, n.reason
from jsonb_to_recordset(:outcomes)
  n(source text, outcome text, requests bigint, age float8, reason text)
join {schema}.source s on s.name = n.source
cross join lateral (select now() - n.age * interval '1 second') moment(at)
order by s.name, n.outcome
on conflict (source, outcome) do update
set requests = excluded.requests + case
    when o.last_at > now() - interval '7 days' then o.requests
    else 0
  end,
  first_at = case
    when o.last_at > now() - interval '7 days' then o.first_at
    else excluded.first_at
  end,
  last_at = greatest(o.last_at, excluded.last_at),
  reason = excluded.reason
