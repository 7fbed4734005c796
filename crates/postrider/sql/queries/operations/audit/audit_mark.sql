-- Makes this transaction count as a change, so that it gets an audit entry.
--
-- Always one row.
select pg_current_xact_id()::text as xid
