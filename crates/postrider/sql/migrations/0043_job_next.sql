-- The index `job_next`, which is built before this step, replaces `job_due`. It holds the same
-- entries, but its predicate restricts it to statements that name a subscription. After `job` was
-- analyzed while empty, PostgreSQL would read all of `job_due` to find one job by its id.
lock table {schema}.job in access exclusive mode;
drop index if exists {schema}.job_due;
