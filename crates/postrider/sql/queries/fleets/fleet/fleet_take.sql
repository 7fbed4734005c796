-- Gives a service's lease on this database to a session, and ends the session that had it, which
-- has no leased jobs. Returns the database's oid.
--
-- Parameters:
--   :service        text
--   :session_id     uuid
--   :even_if_owned  boolean  whether to take the lease from a live session too
--
-- Indexes: the primary keys. No row: another process keeps the lease.
with
-- Takes the lease if it is free, if its session is not live, or if `:even_if_owned` says so.
taken as (
  insert into {schema}.fleet_lease as l (service, session_id)
  values (:service, :session_id)
  on conflict (service) do update
  set session_id = excluded.session_id
  where :even_if_owned
    or not exists (
      select from {schema}.session s
      where s.id = l.session_id and s.ended_at is null and s.expires_at > now()
    )
  returning l.service
),

-- Ends the previous session. The statement's snapshot still shows it in `fleet_lease`.
ended as (
  update {schema}.session s
  set ended_at = clock_timestamp(), end_reason = 'stopped'
  from taken
  join {schema}.fleet_lease before using (service)
  where s.id = before.session_id and s.ended_at is null
)

select d.oid
from taken, pg_database d
where d.datname = current_database()
