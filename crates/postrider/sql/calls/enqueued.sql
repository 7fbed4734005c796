select {schema}.enqueued()::text
