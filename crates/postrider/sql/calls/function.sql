-- Calls a user-defined function. $1 the event as JSON text.
select {function}($1::jsonb)::text
