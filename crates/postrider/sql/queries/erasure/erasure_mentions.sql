-- Searches the next batch of rows for a customer's names; `functions/erase_mentions.sql` describes the
-- parameters. Always one row. The function locks all partitions of these tables, which are named here
-- for `store/admission.rs`: {schema}.event, {schema}.job_history, {schema}.job_attempt
select * from {schema}.erasure_mentions($1, $2, $3::jsonb, $4, $5, $6)
