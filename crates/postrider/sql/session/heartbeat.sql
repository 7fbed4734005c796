-- Whether the connection lives. Returns `on` if the server is read-only, as after a failover.
show transaction_read_only
