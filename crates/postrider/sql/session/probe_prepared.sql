-- Whether PgBouncer tracks prepared statements, in which case it has renamed this one. Otherwise
-- this one is listed under the driver's name, whatever else the backend has.
--
-- Always one row.
select coalesce(bool_and(starts_with(s.name, 'PGBOUNCER_')), false) as is_tracked
from pg_catalog.pg_prepared_statements s
where s.statement = current_query()
