-- Returns the statements that grant roles the privileges they lack for this version.
with {privileges},

holder as (
  -- Recognizes each kind of role by a privilege that only it needs.
  select k.role, a.grantee
  from (values ('engine', 'lease'), ('operator', 'access_token')) k(role, name)
  join pg_class c on c.relname = k.name and c.relnamespace = to_regnamespace({schema_literal})
  cross join aclexplode(c.relacl) a
  where a.privilege_type = 'INSERT' and a.grantee not in (0, c.relowner)
  union
  -- A role that may record but not enqueue was restricted on purpose, so it is left alone.
  select k.role, a.grantee
  from (values ('producer', 'record'), ('producer', 'enqueue'), ('consumer', 'first_time'))
    k(role, name)
  join pg_proc p on p.proname = k.name and p.pronamespace = to_regnamespace({schema_literal})
  cross join aclexplode(p.proacl) a
  where a.grantee not in (0, p.proowner)
  group by k.role, a.grantee
  having count(distinct k.name) = case k.role when 'producer' then 2 else 1 end
)

select distinct format('grant %s on %s to %I', n.privileges, n.object, r.rolname) as statement
from holder h
join pg_roles r on r.oid = h.grantee
join needed n on n.role = h.role or (h.role = 'operator' and n.role = 'engine')
cross join regexp_split_to_table(n.privileges, ', ') p(privilege)
where not case n.kind
  when 'schema' then has_schema_privilege(r.oid, n.oid, p.privilege)
  when 'table' then has_table_privilege(r.oid, n.oid, p.privilege)
  when 'sequence' then has_sequence_privilege(r.oid, n.oid, p.privilege)
  else has_function_privilege(r.oid, n.oid, p.privilege) end
union
-- The libraries call `save_step_text`, under a role that may have been granted only `save_step`.
select format('grant execute on %s to %I', n.object, r.rolname)
from pg_proc earlier
cross join aclexplode(earlier.proacl) a
join pg_roles r on r.oid = a.grantee
join pg_proc p on p.proname = 'save_step_text' and p.pronamespace = earlier.pronamespace
join needed n on n.kind = 'function' and n.oid = p.oid
where earlier.proname = 'save_step' and earlier.pronamespace = to_regnamespace({schema_literal})
  and not has_function_privilege(r.oid, p.oid, 'execute')
order by statement
