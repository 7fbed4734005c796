-- Decides whether a session delivers for a subscription with a built-in sink. An engine that does
-- not name its sinks is older than that column, and is taken to have them all. A process of a fleet
-- has a second session, which opens no sink, so the other sessions of the process count too.
--
-- Takes:
--   {session}       the alias of a row of `session`
--   {subscription}  the alias of a row of `subscription`
--
-- Gives a condition. Needs the CTE `live` of the part `subscription_handled`.
({session}.version <> 'pull'
  and ({session}.sinks is null or {subscription}.sink = any({session}.sinks))
  and ({subscription}.id = any({session}.unopened_sinks)) is not true
  and not exists (
    select from live twin
    where (twin.name, twin.host) = ({session}.name, {session}.host)
      and {subscription}.id = any(twin.unopened_sinks)))
