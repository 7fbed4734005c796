-- Lists the events of a test, as JSON.
select {schema}.recorded()::text
