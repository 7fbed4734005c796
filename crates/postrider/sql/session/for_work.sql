-- Settings for a transaction that runs user code: the server aborts it after idling for longer than
-- the work may take, the role's own statement limits apply, and its queries may read whole tables.
set local idle_in_transaction_session_timeout = {idle_ms};
set local enable_seqscan to default;
set local statement_timeout to default;
set local lock_timeout to default
