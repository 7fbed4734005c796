-- Identifies the backend. A backend that changes, or that also serves another connection, proves a
-- pooler. Sent as a simple query, which a pooler may route to any backend.
select pg_backend_pid()
