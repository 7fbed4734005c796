-- $1 job id, $2 tenant, $3 kind or null; all text. Null: there is no such job.
select (select to_json(s) from {schema}.job_status($1::bigint, $2, $3) s)::text
