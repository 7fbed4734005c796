-- Raises an error unless the database is one for tests.
select {schema}.require_test_database()::text
