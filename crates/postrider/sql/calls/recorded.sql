select {schema}.recorded()::text
