-- Runs one step of a move. The store fills in the step's name.
--
-- Parameters:
--   :input  text  JSON
select {schema}.tenant_{step}(:input::jsonb)::text
