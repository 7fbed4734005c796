-- Each check is one statement, and so sees one snapshot. The limits bound how long it can delay
-- vacuum, retention and migrations.
begin isolation level read committed read only;
set local statement_timeout = '1min';
set local lock_timeout = '5s';
set local idle_in_transaction_session_timeout = '1min';
set local jit = off;
