-- A temporary slot lives inside this transaction, which holds no snapshot, transaction id or table
-- lock between polls. A pooler therefore keeps the connection, and closes it if the client dies.
-- The server ends it if the client freezes or its host is lost.
begin isolation level read committed read only;
set local idle_in_transaction_session_timeout = '1min';
set local statement_timeout = '30s';
set local lock_timeout = 0;
