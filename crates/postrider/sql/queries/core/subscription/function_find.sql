-- Finds a SQL sink's function, which takes one jsonb.
--
-- Parameters:
--   :name  text  its schema-qualified name in SQL syntax
--
-- Index: pg_proc_oid_index.
--
-- No row: there is no such function. Otherwise one row:
--   name          its quoted name
--   can_take      whether a sink can use it: it is a plain function, and returns no set
--   may_call      whether the current role may call it
--   gives_output  whether it returns JSON
--   role          the current role
select quote_ident(n.nspname) || '.' || quote_ident(p.proname) as name,
  p.prokind = 'f' and not p.proretset as can_take,
  has_schema_privilege(n.oid, 'usage') and has_function_privilege(p.oid, 'execute') as may_call,
  p.prorettype in ('json'::regtype, 'jsonb'::regtype) as gives_output,
  quote_ident(current_user) as role
from pg_catalog.pg_proc p
join pg_catalog.pg_namespace n on n.oid = p.pronamespace
where p.oid = to_regprocedure(:name || '(jsonb)')
