-- The statements, in order, that make $2 a role of the kind $1: creating the role if necessary,
-- then creating the schema for an owner or granting privileges for other kinds.
select s.statement
from (
  select 0 as place, format('create role %I login', $2::text) as statement
  where not exists (select from pg_roles r where r.rolname = $2)
  union all
  -- A non-superuser can create a schema only for a role that it is a member of.
  select 1, format('grant %I to %I', $2::text, current_user)
  where $1 = 'owner' and to_regnamespace({schema_literal}) is null
    and not (select r.rolsuper from pg_roles r where r.rolname = current_user)
  union all
  select 2, format('create schema if not exists %s authorization %I', {schema_literal}, $2::text)
  where $1 = 'owner'
  union all
  select 3, format('grant %s on %s to %I', n.privileges, n.object, $2::text) from of_role n
  union all
  -- Each node of a Citus cluster has its own Postrider, but a role is created on all of them.
  select c.place, c.statement from pg_extension e, (values
    (1.5, 'set citus.enable_ddl_propagation = off'), (4, 'reset citus.enable_ddl_propagation')) c(place, statement)
  where e.extname = 'citus'
) s
order by s.place, s.statement
