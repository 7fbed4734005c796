-- Returns the statements that repeat on a node what roles were granted here. Always one row.
with {privileges}

select coalesce(string_agg(
  distinct format('grant %s on %s to %s', a.privilege_type, n.object, a.grantee::regrole),
  '; '), '')
from needed n cross join aclexplode(case n.kind
  when 'schema' then (select s.nspacl from pg_namespace s where s.oid = n.oid)
  when 'function' then (select p.proacl from pg_proc p where p.oid = n.oid)
  else (select c.relacl from pg_class c where c.oid = n.oid) end) a
where a.grantee not in (0, a.grantor)
