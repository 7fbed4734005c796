-- Makes values read as they do in a timer's keys, and keeps the application's code from running.
set local search_path = pg_catalog, pg_temp;
set local row_security = off;
set local timezone = 'UTC';
set local datestyle = 'ISO';
set local intervalstyle = 'postgres';
set local bytea_output = 'hex';
set local extra_float_digits = 1;
