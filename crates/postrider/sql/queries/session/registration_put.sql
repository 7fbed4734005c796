-- Remembers that a live session handles a subscription.
--
-- Parameters:
--   :session          uuid
--   :subscription_id  integer
--   :globs            text[]
insert into {schema}.registration (session_id, subscription_id, globs)
values (:session, :subscription_id, :globs)
on conflict (session_id, subscription_id) do update
set globs = excluded.globs
