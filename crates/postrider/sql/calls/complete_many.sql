-- $1 job ids as an array, $2 token; both text. Raises PR005 when the lease was lost.
select {schema}.complete_many($1::bigint[], $2::bigint)::text
