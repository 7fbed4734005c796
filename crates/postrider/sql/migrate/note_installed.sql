-- Repeats the version where a schema-only dump keeps it.
create or replace function {schema}.installed_version() returns integer return {version};
revoke all on function {schema}.installed_version() from public;
