-- How many runs in a row ended with their process. From two on, the job runs with no other beside it.
alter table {schema}.job add column crashes smallint;
