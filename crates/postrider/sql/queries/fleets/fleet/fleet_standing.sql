-- Tells whether this database has joined its fleet, and whether a process of a service owns it.
--
-- Parameters:
--   :name     text  the name under which it must have joined
--   :service  text
--
-- Indexes: the primary keys. Always one row.
select exists (select from {schema}.fleet_join j where j.name = :name) as has_joined,
  exists (
    select from {schema}.fleet_lease l
    join {schema}.session s on s.id = l.session_id
    where l.service = :service and s.ended_at is null and s.expires_at > now()
  ) as is_owned
