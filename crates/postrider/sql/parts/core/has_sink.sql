-- Decides whether a subscription delivers to a broker, a SQL function or a custom sink.
--
-- Takes:
--   {subscription}  the alias of a row of `subscription`
--
-- Gives a condition.
coalesce(nullif({subscription}.sink, 'webhook'), {subscription}.custom_sink, {subscription}.sink)
  not in ('handler', 'pull', 'webhook')
