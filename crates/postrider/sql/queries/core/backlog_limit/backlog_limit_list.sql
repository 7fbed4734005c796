-- Lists the backlog limits, of which there are at most 1,000. `state` says whether a limit is
-- 'accepting' or 'refusing' new events. It is 'unmeasured' if the measurement is five minutes
-- overdue although an engine runs, and the limit is then not enforced.
--
-- No row: backpressure is off.
select l.scope, l.name, l.backlog_max, l.backlog, l.measured_at,
  case
    when {schema}.is_unmeasured(l.due_at) then 'unmeasured'
    when l.is_refusing then 'refusing'
    else 'accepting'
  end as state
from {schema}.backlog_limit l
order by l.scope, l.name
