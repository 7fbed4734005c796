-- Gives up a session's shares of queues that it no longer serves. A *share* is the slots that the
-- session may use of a queue with a limit; see `queues_share`.
--
-- Parameters:
--   :session  uuid
--   :queues   text[]
--
-- Index: a_session_has_one_share.
delete from {schema}.queue_share h
where h.session_id = :session and h.queue = any(:queues)
