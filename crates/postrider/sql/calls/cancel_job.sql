-- $1 job id, $2 tenant, $3 kind or null; all text.
select to_json({schema}.cancel_job($1::bigint, $2, $3))::text
