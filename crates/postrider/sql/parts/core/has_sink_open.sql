-- Decides whether a session delivers for a subscription with a built-in sink. It does if:
--
-- - The session belongs to an engine. That of a pull has 'pull' in the column `version`.
-- - The engine has that kind of sink. One whose `sinks` are null is older than that column, and is
--   taken to have them all.
-- - The engine has not failed to open this subscription's sink. A process of a fleet has a second
--   session, which opens no sink, so a failure in any session of the process counts.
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
