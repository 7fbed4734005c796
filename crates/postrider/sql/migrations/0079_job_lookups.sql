-- Only indexes, which are declared in `src/migrate.rs`: jobs by their deadline, and enqueued jobs
-- by their key.
select;
