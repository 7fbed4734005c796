select {schema}.require_test_database()::text
