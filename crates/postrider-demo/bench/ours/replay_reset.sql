-- Removes jobs and replays, and keeps the events.
truncate {schema}.job, {schema}.replay, {schema}.replay_job;
