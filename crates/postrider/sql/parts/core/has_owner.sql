-- Decides whether a stream has an owner: a live session that has not released it. `rank` is what
-- the owner has bid for the stream, and releasing the stream sets it to null.
--
-- Takes:
--   {stream}  the alias of a row of `stream`
--
-- Gives a condition. Index: session_pkey.
({stream}.rank is not null
  and (select o.ended_at is null from {schema}.session o where o.id = {stream}.session_id) is true)
