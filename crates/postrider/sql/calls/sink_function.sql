-- Calls the user's function of a SQL sink. The store fills in its name.
--
-- Parameters:
--   :event  text  JSON
select {function}(:event::jsonb)::text
