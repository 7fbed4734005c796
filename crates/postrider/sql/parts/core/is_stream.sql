-- Decides whether a subscription is a stream: pipelined, and delivered to a sink.
--
-- Takes:
--   {subscription}  the alias of a row of `subscription`
--
-- Gives a condition.
({subscription}.is_pipelined is true and {subscription}.sink not in ('handler', 'pull'))
