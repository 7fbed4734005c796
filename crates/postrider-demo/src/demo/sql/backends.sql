-- Counts a program's remaining backends. $1 an application_name pattern.
select count(*) from pg_stat_activity where application_name like $1 and pid <> pg_backend_pid()
