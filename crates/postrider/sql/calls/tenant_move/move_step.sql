-- Runs one step of a move. The store fills in its name.
--
-- Parameters:
--   :input  text  JSON
select {schema}.tenant_{step}(:input::jsonb)::text
