-- Gives the lease of the service $1 to the session $2, if it is free or $3 is set, and ends the session that had it.
-- That session holds no jobs. Indexes: the primary keys. No row: another process keeps the lease.
with taken as (
  insert into {schema}.fleet_lease as l (service, session_id) values ($1, $2)
  on conflict (service) do update set session_id = excluded.session_id
  where $3 or not exists (
    select from {schema}.session s where s.id = l.session_id and s.ended_at is null and s.expires_at > now())
  returning l.service
), ended as (
  update {schema}.session s set ended_at = clock_timestamp(), end_reason = 'stopped'
  from taken join {schema}.fleet_lease before using (service)
  where s.id = before.session_id and s.ended_at is null
)
select d.oid from taken, pg_database d where d.datname = current_database()
