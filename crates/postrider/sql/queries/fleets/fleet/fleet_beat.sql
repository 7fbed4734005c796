-- Renews a process of a fleet, and lists the live processes. The list comes from the statement's
-- snapshot, so it shows the caller as it was before this renewal, and not at all if it was new or
-- had expired.
--
-- Parameters:
--   :id            uuid
--   :service       text
--   :name          text
--   :lifetime_us   bigint  how long the renewal lasts, or 0 to leave the fleet
--   :list_hash     bigint  the hash of its list of databases
--   :list_problem  text    what is wrong with that list, or null
--   :reports       jsonb   its reports on databases, or null if they are unchanged
--   :failing       text[]  the databases that it cannot serve
--
-- The table is small.
with renewed as (
  insert into {schema}.fleet_process as p (
    id, service, name, expires_at, list, list_problem, reports, failing
  )
  values (
    :id, :service, left(:name, 255),
    now() + :lifetime_us * interval '1 microsecond',
    :list_hash, left(:list_problem, 1000), coalesce(:reports, '[]'), :failing
  )
  on conflict (id) do update
  set expires_at = excluded.expires_at,
    list = excluded.list,
    list_problem = excluded.list_problem,
    reports = coalesce(:reports, p.reports),
    failing = excluded.failing
),

-- Deletes the processes that expired a lifetime ago. Until then the others have time to report such
-- a process's databases, so that none disappears from the overview.
forgotten as (
  delete from {schema}.fleet_process
  where id in (
    select p.id
    from {schema}.fleet_process p
    where :lifetime_us > 0
      and p.id <> :id
      and p.expires_at < now() - :lifetime_us * interval '1 microsecond'
    for update skip locked
  )
)

select p.id, p.service, p.list, p.failing
from {schema}.fleet_process p
where p.expires_at > now()
order by p.id
