-- Decides whether a live process handles a subscription with code of at least some version.
--
-- Takes:
--   {subscription}  its id
--   {version}       which no process has if it is null
--
-- Gives a condition.
--
-- Indexes: session_live, a_session_registers_once.
exists (
  select
  from {schema}.session o
  where o.ended_at is null and o.expires_at >= now() and (
    select w.version >= {version}
    from {schema}.registration w
    where w.session_id = o.id and w.subscription_id = {subscription}))
