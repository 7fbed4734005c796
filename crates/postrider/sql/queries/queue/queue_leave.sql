-- Gives up a session's shares of queues that it serves no more. $1 session, $2 names.
-- Index: a_session_has_one_share.
delete from {schema}.queue_share h where h.session_id = $1 and h.queue = any($2)
