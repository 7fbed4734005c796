-- Settings for a transaction that runs user code: the server aborts it after idling for longer than
-- the work may take, and the role's own statement limits apply.
set local idle_in_transaction_session_timeout = {idle_ms};
set local statement_timeout to default;
set local lock_timeout to default
