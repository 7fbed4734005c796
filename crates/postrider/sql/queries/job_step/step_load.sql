-- The finished steps of a job. $1 id, $2 token. Raises PR005 when the lease was lost.
select * from {schema}.load_steps($1, $2)
