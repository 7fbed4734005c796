-- Empties the tables of both sides.
truncate ceiling.orders, ceiling.events, ceiling.owed, ceiling.jobs;
truncate {schema}.event, {schema}.owed, {schema}.fanout, {schema}.job, {schema}.job_history, {schema}.lease;
