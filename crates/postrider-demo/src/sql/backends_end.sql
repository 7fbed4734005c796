-- Terminates a run's remaining connections, so that none holds locks on its schemas. $1 an
-- application_name pattern.
select pg_terminate_backend(pid) from pg_stat_activity
where application_name like $1 and pid <> pg_backend_pid()
