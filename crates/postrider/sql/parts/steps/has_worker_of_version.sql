-- Decides whether a live process handles a subscription with some workflow version or a higher one.
--
-- Takes:
--   {subscription}  the subscription's id
--   {version}       the workflow version; if it is null, the condition is false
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
