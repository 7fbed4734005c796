-- The statements, in order, that set up a role of a kind. They create the role if necessary, then
-- create the schema for an owner or grant privileges to the other kinds.
--
-- Parameters:
--   :role_kind  text  such as `engine` or `owner`
--   :role       text  its name
--
-- The part `privileges` gives `of_role`. `nth` is the order of the statements.
with {privileges(role_kind => :role_kind)}

select s.statement
from (
  select 0 as nth, format('create role %I login', :role::text) as statement
  where not exists (select from pg_roles r where r.rolname = :role)
  union all
  -- A non-superuser can create a schema only for a role that it is a member of.
  select 1, format('grant %I to %I', :role::text, current_user)
  where :role_kind = 'owner'
    and to_regnamespace({schema_literal}) is null
    and not (select r.rolsuper from pg_roles r where r.rolname = current_user)
  union all
  select 2, format('create schema if not exists %s authorization %I', {schema_literal}, :role::text)
  where :role_kind = 'owner'
  union all
  select 3, format('grant %s on %s to %I', n.privileges, n.object, :role::text)
  from of_role n
  union all
  -- Each node of a Citus cluster has its own Postrider, but a role is created on all of them. So
  -- propagation is off only after the role's statements, for the schema and the privileges.
  select c.nth, c.statement
  from pg_extension e,
    (values (1.5, 'set citus.enable_ddl_propagation = off'),
       (4, 'reset citus.enable_ddl_propagation')) c(nth, statement)
  where e.extname = 'citus') s
order by s.nth, s.statement
