-- $1 consumer, $2 event id, $3 when it occurred, $4 replay; all text. Returns true or false.
select {schema}.first_time($1, $2, $3::timestamptz, $4)::text
