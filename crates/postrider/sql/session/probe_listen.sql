-- Listens for `probe_notify.sql`. A connection that receives the probe while idle cannot be pooled
-- by transaction. Such a pooler may leave this LISTEN on a shared backend, which then receives a
-- harmless notification whenever an engine starts.
listen postrider_line
