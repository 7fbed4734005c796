-- Returns the `grant` statements that give existing roles the privileges which this release needs
-- and they lack. One row for each statement.
with
-- Gives the CTE `needed`: the privileges that each kind of role needs on each object.
{privileges},

-- The database roles (`grantee`) that have each of Postrider's kinds of role (`role`). A kind is
-- recognized by a privilege that only it needs. PUBLIC, whose oid is 0, and the owner are left out.
grantees as (
  -- An engine may insert into `lease`, and an operator into `access_token`.
  select sign.role, acl.grantee
  from (values ('engine', 'lease'), ('operator', 'access_token')) sign(role, name)
  join pg_class c on c.relname = sign.name and c.relnamespace = to_regnamespace({schema_literal})
  cross join aclexplode(c.relacl) acl
  where acl.privilege_type = 'INSERT' and acl.grantee not in (0, c.relowner)

  union

  -- A producer may call both `record` and `enqueue`, and a consumer `first_time`. A role that may
  -- record but not enqueue was restricted on purpose, so it is left alone.
  select sign.role, acl.grantee
  from (values ('producer', 'record'), ('producer', 'enqueue'), ('consumer', 'first_time'))
    sign(role, name)
  join pg_proc p on p.proname = sign.name and p.pronamespace = to_regnamespace({schema_literal})
  cross join aclexplode(p.proacl) acl
  where acl.grantee not in (0, p.proowner)
  group by sign.role, acl.grantee
  having count(distinct sign.name) = case sign.role when 'producer' then 2 else 1 end
)

-- An operator needs the privileges of an engine too.
select distinct format('grant %s on %s to %I', n.privileges, n.object, r.rolname) as statement
from grantees g
join pg_roles r on r.oid = g.grantee
join needed n on n.role = g.role or (g.role = 'operator' and n.role = 'engine')
cross join regexp_split_to_table(n.privileges, ', ') p(privilege)
where not case n.kind
  when 'schema' then has_schema_privilege(r.oid, n.oid, p.privilege)
  when 'table' then has_table_privilege(r.oid, n.oid, p.privilege)
  when 'sequence' then has_sequence_privilege(r.oid, n.oid, p.privilege)
  else has_function_privilege(r.oid, n.oid, p.privilege)
end

union

-- The libraries call `save_step_text`, under a role that may have been granted only `save_step`.
select format('grant execute on %s to %I', n.object, r.rolname)
from pg_proc earlier
cross join aclexplode(earlier.proacl) acl
join pg_roles r on r.oid = acl.grantee
join pg_proc p on p.proname = 'save_step_text' and p.pronamespace = earlier.pronamespace
join needed n on n.kind = 'function' and n.oid = p.oid
where earlier.proname = 'save_step'
  and earlier.pronamespace = to_regnamespace({schema_literal})
  and not has_function_privilege(r.oid, p.oid, 'execute')

order by statement
