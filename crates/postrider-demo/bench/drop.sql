-- Drops the two benchmark schemas. Runs only after their marker comments were checked.
set lock_timeout = '20s';
drop schema if exists postrider_bench, ceiling cascade;
