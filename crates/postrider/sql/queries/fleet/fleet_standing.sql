-- Whether this database has joined its fleet under the name $1, and whether a process of the service $2 holds it.
-- Indexes: the primary keys. Always one row.
select exists (select from {schema}.fleet_join j where j.name = $1) as has_joined,
  exists (
    select from {schema}.fleet_lease l join {schema}.session s on s.id = l.session_id
    where l.service = $2 and s.ended_at is null and s.expires_at > now()) as is_held
