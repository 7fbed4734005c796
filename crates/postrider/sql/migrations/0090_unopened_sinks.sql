-- The subscriptions whose sinks a session's process has, but cannot open.
alter table {schema}.session add column unopened_sinks integer[];
