select {schema}.clear_work()::text
