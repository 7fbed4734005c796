-- Renews a process of a fleet, and lists the other live ones. A process that is gone keeps its row until
-- the others have had time to report its databases, so that none disappears from the overview.
-- $1 id, $2 service, $3 name, $4 lifetime in microseconds, or 0 to leave, $5 hash of its list, $6 what is
-- wrong with the list, $7 reports, or null if unchanged, $8 the databases that it cannot serve.
-- The table is small. The caller's own row is listed if it was live before.
with renewed as (
  insert into {schema}.fleet_process as p (id, service, name, expires_at, list, list_problem, reports, failing)
  values ($1, $2, left($3, 255), now() + $4 * interval '1 microsecond', $5, left($6, 1000), coalesce($7, '[]'), $8)
  on conflict (id) do update set expires_at = excluded.expires_at, list = excluded.list,
    list_problem = excluded.list_problem, reports = coalesce($7, p.reports), failing = excluded.failing
), forgotten as (
  delete from {schema}.fleet_process where id in (
    select p.id from {schema}.fleet_process p
    where $4 > 0 and p.id <> $1 and p.expires_at < now() - $4 * interval '1 microsecond' for update skip locked)
)
select p.id, p.service, p.list, p.failing from {schema}.fleet_process p where p.expires_at > now() order by p.id
