-- Decides whether a subscription delivers to a broker, a SQL function or a custom sink.
--
-- A subscription to a custom sink has 'webhook' in `sink`, and the real name in `custom_sink`. The
-- `coalesce` yields the real name in either case.
--
-- Takes:
--   {subscription}  the alias of a row of `subscription`
--
-- Gives a condition.
coalesce(nullif({subscription}.sink, 'webhook'), {subscription}.custom_sink, {subscription}.sink)
  not in ('handler', 'pull', 'webhook')
