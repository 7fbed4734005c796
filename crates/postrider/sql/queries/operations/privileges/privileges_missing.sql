-- The privileges that a kind of role needs and the current role lacks: one row per object, in GRANT
-- syntax.
--
-- Parameters:
--   :role_kind  text  such as `engine`
--
-- No row: nothing is missing. The part `privileges` gives `of_role`.
with {privileges(role_kind => :role_kind)}

select n.object,
  string_agg(p.privilege, ', ' order by p.nth) as privileges,
  quote_ident(current_user) as role
from of_role n
cross join regexp_split_to_table(n.privileges, ', ') with ordinality p(privilege, nth)
where not case n.kind
  when 'schema' then has_schema_privilege(n.oid, p.privilege)
  when 'table' then has_table_privilege(n.oid, p.privilege)
  when 'sequence' then has_sequence_privilege(n.oid, p.privilege)
  else has_function_privilege(n.oid, p.privilege)
end
group by n.object
order by n.object
