-- Remembers that a live session handles a subscription.
--
-- Parameters:
--   :session          uuid
--   :subscription_id  integer
--   :globs            text[]
--   :version          integer  the workflow version that the process declares
insert into {schema}.registration (session_id, subscription_id, globs, version)
values (:session, :subscription_id, :globs, :version)
on conflict (session_id, subscription_id) do update
set globs = excluded.globs, version = excluded.version
