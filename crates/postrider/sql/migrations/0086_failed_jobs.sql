-- Only an index, which is declared in `src/migrate.rs`: the discarded jobs that have failed.
select;
