-- The columns that a job keeps unchanged for its whole life: in the history, through a retry, and
-- when its batch is split. A new column of `job` and `job_history` that is listed here is kept too.
-- The id, event and tenant are not listed, because they differ within a batch. Each statement that
-- copies a job names them itself.
--
-- Gives a list of column names, for an insert or for a select in which only one table has them.
created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at
