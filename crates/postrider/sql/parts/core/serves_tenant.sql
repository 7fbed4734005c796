-- Decides whether a subscription gets a tenant's events. One without a tenant gets those of all.
--
-- Takes:
--   {own}     the tenant of the subscription, or null
--   {tenant}  the tenant of the event
--
-- Gives a condition.
({own} is null or {own} = {tenant})
