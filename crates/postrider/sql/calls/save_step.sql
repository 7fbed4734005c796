-- $1 job id, $2 token, $3 name, $4 result, $5 duration; all text. Raises PR005 when the lease was lost.
select {schema}.save_step_text($1::bigint, $2::bigint, $3, $4, $5::interval)::text
