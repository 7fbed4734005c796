-- Tells the core's poll whether the waits of steps name any event type.
--
-- Gives a condition.
exists (select from {schema}.awaited_type)
