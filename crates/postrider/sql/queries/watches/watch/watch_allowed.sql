-- Whether the current role has the privileges of Postrider's owner, which changing a watch needs.
select pg_has_role(c.relowner, 'usage') as is_allowed
from pg_class c
where c.oid = '{schema_in_literal}.watch'::regclass
