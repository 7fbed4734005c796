-- $1 key, $2 tenant; both text. Returns the key once it is locked.
select {schema}.lock_key($1, $2)
