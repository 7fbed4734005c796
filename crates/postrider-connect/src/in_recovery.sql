-- Whether the server is a standby, for `target_session_attrs`. No parameters; always one row.
select pg_catalog.pg_is_in_recovery()
