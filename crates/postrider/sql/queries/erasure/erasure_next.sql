-- Runs the next batch of an erasure; `functions/erase.sql` describes the parameters. Always one row.
-- The function locks all partitions of these tables, which are named here for `store/admission.rs`:
-- {schema}.event, {schema}.fanout, {schema}.job_history, {schema}.job_attempt
select * from {schema}.erase($1, $2, $3::jsonb, $4, $5, $6, $7, $8, $9, $10, $11)
