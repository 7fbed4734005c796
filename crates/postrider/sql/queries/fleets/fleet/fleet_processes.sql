-- Lists the processes of the fleet, with their reports. `gone_ms` is the time since a process has
-- expired, or null while it is live.
--
-- The table is small. No row: this is not the main database of a fleet.
select p.name, p.service, p.list_problem, p.reports,
  case
    when p.expires_at <= now() then (extract(epoch from now() - p.expires_at) * 1000)::bigint
  end as gone_ms
from {schema}.fleet_process p
order by p.name, p.id limit 1000
