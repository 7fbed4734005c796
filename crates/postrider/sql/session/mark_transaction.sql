-- Tags one transaction on a shared connection; see `mark.sql`.
select pg_advisory_xact_lock_shared({mark_class}, {mark})
