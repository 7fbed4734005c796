-- Reads the connection counts and limits of the server, the role and the database, and counts
-- Postrider's own connections by purpose.
--
-- Parameters:
--   :name_prefix  text  what Postrider's application names begin with
--
-- Always one row:
--   most, used                    the server's limit for this role, and its client connections
--   role_most, role_used          the same for the role; the limit is null if there is none
--   database_most, database_used  the same for the database
--   working                       Postrider's ordinary connections to this database, busy or idle
--   listening                     those that listen for notifications
--   locking                       those of `listening` that hold an exclusive advisory lock
select current_setting('max_connections')::bigint
    - current_setting('superuser_reserved_connections')::bigint
    - case
      when limits.use_reserved then 0
      else coalesce(current_setting('reserved_connections', true)::bigint, 0)
    end as most,
  count(*) as used,
  count(*) filter (where own.purpose = '') as working,
  count(*) filter (where own.purpose = ' listen') as listening,
  -- The leading relay holds its locks on its listening connection.
  count(*) filter (
    where own.purpose = ' listen' and a.pid in (
      select l.pid from pg_locks l where l.locktype = 'advisory' and l.mode = 'ExclusiveLock')
  ) as locking,
  count(*) filter (where a.usesysid = limits.role) as role_used,
  limits.role_most,
  count(*) filter (where a.datname = current_database()) as database_used,
  limits.database_most
from pg_stat_activity a
-- The purpose of one of Postrider's connections is the rest of its application name.
cross join lateral (
  select case
    when starts_with(a.application_name, :name_prefix) and a.datname = current_database()
      then substr(a.application_name, length(:name_prefix) + 1)
  end as purpose
) own
-- The limits of this role and this database, and whether the role may use reserved connections.
cross join (
  select r.oid as role,
    case when r.rolconnlimit >= 0 and not r.rolsuper then r.rolconnlimit::bigint end as role_most,
    case
      when d.datconnlimit >= 0 and not r.rolsuper then d.datconnlimit::bigint
    end as database_most,
    exists (
      select from pg_roles g
      where g.rolname = 'pg_use_reserved_connections' and pg_has_role(g.oid, 'usage')
    ) as use_reserved
  from pg_roles r, pg_database d
  where r.rolname = current_user and d.datname = current_database()
) limits
-- Counts only clients. If `backend_type` is hidden, as it may be for another role, a process counts
-- as a client if it has a database and a role.
where coalesce(a.backend_type = 'client backend', a.datid is not null and a.usesysid is not null)
group by limits.role, limits.role_most, limits.database_most, limits.use_reserved
