-- Lets time pass in a test database.
--
-- Parameters:
--   :milliseconds  text
select {schema}.advance_time(:milliseconds::bigint * interval '1 millisecond')::text
