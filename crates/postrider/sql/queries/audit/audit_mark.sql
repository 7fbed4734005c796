-- Makes this transaction count as a change, so that it gets an audit entry. One row.
select pg_current_xact_id()::text as xid
