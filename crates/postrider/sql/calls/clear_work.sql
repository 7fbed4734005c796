-- Deletes the events and jobs of a test database.
select {schema}.clear_work()::text
