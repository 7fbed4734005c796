-- Returns the `grant` statements that give roles on another node of the cluster the privileges that
-- they have on this one. Always one row, with all statements in one text.
with
-- Gives the CTE `needed`: the objects on which Postrider's roles need privileges.
{privileges}

select coalesce(string_agg(
  distinct format('grant %s on %s to %s', a.privilege_type, n.object, a.grantee::regrole),
  '; '), '')
from needed n
cross join aclexplode(
  case n.kind
    when 'schema' then (select s.nspacl from pg_namespace s where s.oid = n.oid)
    when 'function' then (select p.proacl from pg_proc p where p.oid = n.oid)
    else (select c.relacl from pg_class c where c.oid = n.oid)
  end) a
-- Leaves out PUBLIC, whose oid is 0, and the owner's own privileges.
where a.grantee not in (0, a.grantor)
