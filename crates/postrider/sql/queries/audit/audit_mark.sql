-- Makes this transaction one that counts as a change, so that its line gets into the audit log. One row.
select pg_current_xact_id()::text as xid
