-- Lists the enqueued jobs of a test, as JSON.
select {schema}.enqueued()::text
