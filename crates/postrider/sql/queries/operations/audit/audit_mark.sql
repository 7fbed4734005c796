-- Gives this transaction an id, so that it gets an audit entry although it has written nothing.
-- `audit_insert` takes a transaction without an id for one that has changed nothing.
--
-- Always one row.
select pg_current_xact_id()::text as xid
